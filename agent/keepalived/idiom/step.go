package idiom

import (
	"path"
	"slices"
	"strings"
)

// step is a command that a script may run, or a redirection, which has no words.
type step struct {
	situation
	// words are expanded as far as the script's text allows. An unknown part begins with $.
	words []string
	// reads and writes are the file of a redirection.
	reads, writes string
	// dir is the working directory, and executable the file of the program.
	dir, executable string
	// credentials is the value of a variable that replaces the program's file in the home directory.
	credentials string
	// endless is set for a loop that nothing leaves, which has no words.
	endless bool
	// followed means that the later steps show what the command does: it is a wrapper such as sudo, or a script that was read.
	followed bool
}

// situation is what the surrounding code means for a command.
type situation struct {
	file string
	line int
	// inline is set inside a string that runs as code, whose commands all have the string's line.
	inline bool
	// depth counts the enclosing functions and scripts.
	depth int
	// after is the outcome of this command, onReturn that of its function, and onExit that of its shell.
	after, onReturn, onExit outcome
	// tested means that the script uses the command's status or output, and captured that it is in a command substitution.
	tested, captured bool
	// background is set for a job that the script does not wait for, and detached below nohup or setsid.
	background, detached bool
	// elsewhere means that ssh or systemd-run takes the command out of the sandbox.
	elsewhere bool
	// switched means that the command runs as another user.
	switched bool
	// resigned is set in a branch for a state without the VIP, and stopping in one for the state STOP.
	resigned, stopping bool
	// trapped is set in the handler of a signal or of the exit.
	trapped bool
	// input has the earlier commands of a pipeline, or the redirection of standard input.
	input []step
}

// decides reports whether a failure of the command can change the script's result.
func (s situation) decides() bool { return !s.after.failsAnyway() && (s.tested || s.after.ifFailed) }

func (s step) program() string { return baseName(first(s.words)) }

// is reports whether the step runs one of the programs, which are separated by spaces.
func (s step) is(programs string) bool { return among(s.program(), programs) }

func (s step) arguments() []string { return rest(s.words) }

// has reports whether one of the words is an argument.
func (s step) has(words string) bool {
	return slices.ContainsFunc(s.arguments(), func(a string) bool { return among(a, words) })
}

// hasLetter reports whether the step has a short option, which may be grouped with others.
func (s step) hasLetter(letter string) bool {
	return slices.ContainsFunc(s.arguments(), func(a string) bool {
		return isOption(a) && !strings.HasPrefix(a, "--") && strings.Contains(a, letter)
	})
}

func (s step) operands() []string { return slices.DeleteFunc(slices.Clone(s.arguments()), isOption) }

// valueOf returns the argument after one of the options, or "".
func (s step) valueOf(options string) string {
	for i, word := range s.words {
		if among(word, options) {
			return first(s.words[i+1:])
		}
	}
	return ""
}

// absolute resolves a file name against the working directory, unless its beginning is unknown.
func (s step) absolute(file string) string {
	if file == "" || strings.ContainsAny(file[:1], "/~$") {
		return file
	}
	return path.Join(s.dir, file)
}

func isOption(word string) bool { return strings.HasPrefix(word, "-") }

func isUnknown(word string) bool { return strings.Contains(word, "$") }

func baseName(file string) string { return file[strings.LastIndex(file, "/")+1:] }

// among reports whether a word is in a list that is separated by white space.
func among(word, list string) bool {
	for one := range strings.FieldsSeq(list) {
		if one == word {
			return true
		}
	}
	return false
}

func first(words []string) string {
	if len(words) == 0 {
		return ""
	}
	return words[0]
}

func last(words []string) string { return first(words[max(0, len(words)-1):]) }

func rest(words []string) []string { return words[min(1, len(words)):] }
