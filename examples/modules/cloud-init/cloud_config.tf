# Turns each director's cloud_config into a MIME part of its user data.

locals {
  # The beginnings by which cloud-init recognizes formats other than cloud-config YAML.
  jinja_header = "##[ \\t]*template:[ \\t]*jinja[ \\t]*\\r?\\n"
  mime_header  = "(?:content-type|mime-version):"
  other_header = "#(?:!|include(?:-once)?\\s+(?:#|/|\\S+://)|cloud-boothook|cloud-config-archive|cloud-config-jsonp|part-handler)"
  not_yaml     = "(?i)^\uFEFF?\\s*(?:${local.jinja_header}|${local.mime_header}|${local.other_header})"

  # Statements and comments can precede the header of the text that a template renders.
  jinja_preamble = "(?:\\s|\\{%[^%]*%\\}|\\{#[^#]*#\\})*"

  configs = { for name, d in local.directors : name => trimprefix(coalesce(d.cloud_config, var.cloud_config, "{}"), "\uFEFF") }

  # Unlike YAML, a script fails if it has CRLF line endings or anything before its header.
  normalized = { for name, text in local.configs : name => replace(replace(text, "\r\n", "\n"), "/^\\s+/", "") }

  # cloud-init ignores a template unless its header has exactly this spelling, and the rendered text has a header too.
  payloads = { for name, text in local.normalized : name => replace(text, "/(?i)^${local.jinja_header}\\n*/",
    can(regex("(?i)^${local.jinja_header}${local.jinja_preamble}${local.other_header}", text))
    ? "## template: jinja\n"
    : "## template: jinja\n#cloud-config\n"
  ) }

  part_format = "Content-Type: %s; charset=\"utf-8\"\nContent-Transfer-Encoding: base64\n\n%s"

  # A MIME document is already a part. For text/plain, cloud-init derives the format from the header.
  parts = { for name, text in local.payloads : name => (
    can(regex("(?i)^${local.mime_header}", text)) ? text :
    can(regex(local.not_yaml, text)) ? format(local.part_format, "text/plain", base64encode(text)) :
    format(local.part_format, "text/cloud-config", base64encode("#cloud-config\n${local.configs[name]}"))
  ) }
}
