package drift

import "log/slog"

// Failure tracks an error that may recur in every pass. It logs when the error appears, changes or clears.
type Failure struct {
	Log *slog.Logger
	// Begins is the message logged with the error. Ends, if not empty, is logged on recovery.
	Begins, Ends string
	// Summarize shortens the error for the log. It may be nil.
	Summarize func(error) string

	err error
}

// Set records the result of the last pass.
func (f *Failure) Set(err error) {
	previous := f.err
	f.err = err

	if err == nil {
		if previous != nil && f.Ends != "" {
			f.Log.Info(f.Ends)
		}
		return
	}

	text := err.Error()
	if previous != nil && previous.Error() == text {
		return
	}
	if f.Summarize != nil {
		text = f.Summarize(err)
	}
	f.Log.Error(f.Begins, "error", text)
}

// Err returns the error of the last pass, or nil.
func (f *Failure) Err() error { return f.err }
