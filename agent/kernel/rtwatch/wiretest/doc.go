// Package wiretest tests package rtwatch against a real kernel.
package wiretest
