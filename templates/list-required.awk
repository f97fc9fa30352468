# Lists an attribute as required if its description ends in "Required.". tfplugindocs goes by the schema, in which an attribute
# is optional if only validation requires it, such as the port of a check script's probe.
#
# Reads one page, and prints it. The lists of a schema are collected, and printed when they end.

function printList(title, attributes) {
  if (attributes != "") printf "%s\n\n%s\n", (isTopLevel ? "### " title : title ":"), attributes
}

function finishLists() {
  printList("Required", required)
  printList("Optional", optional)
  list = required = optional = ""
}

/^(### Required|### Optional|Required:|Optional:)$/ {
  isTopLevel = /^#/
  list = /Required/ ? "required" : "optional"
  next
}

!list {
  print
  next
}

/^(#|<a id=|Read-Only:)/ {
  finishLists()
  print
  next
}

# printList restores the blank lines, including the one after a note that precedes the attributes.
!NF { next }

/^>/ { $0 = $0 "\n" }

list == "required" || sub(/ Required\.$/, "") || sub(/ Required\. \(see /, " (see ") {
  required = required $0 "\n"
  next
}

{ optional = optional $0 "\n" }

END { finishLists() }
