// Package director runs the built lvs-agent and Terraform on lab hosts. It uses the product as an operator does, through
// its binaries, files and API, and imports none of its code.
package director
