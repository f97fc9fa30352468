printf %s "${USER_DATA:-}" | curl --fail --silent --show-error --noproxy '*' --data-binary @- "http://192.0.2.2/$1/$2/${3:-}"
