// Package installtest tests `make install`, `make mirror` and source versions as a new user meets them: in an empty home
// directory, outside the checkout, and without a CLI configuration.
package installtest
