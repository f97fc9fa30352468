package keepalived

import "strings"

// Topic names the subject of a routine remark, which nearly every file has and which needs no action: "state",
// "router_id" or "mail settings". It returns "" for all other remarks.
func (r Remark) Topic() string {
	switch word, _, _ := strings.Cut(r.Text, " "); {
	case !r.idle:
	case word == "state", word == "router_id":
		return word
	case word == "lvs_id":
		return "router_id"
	case strings.HasPrefix(word, "smtp_"), strings.Contains(word, "email"):
		return "mail settings"
	}
	return ""
}
