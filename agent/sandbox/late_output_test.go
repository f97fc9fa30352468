package sandbox

import (
	"os/exec"
	"reflect"
	"testing"
)

func TestLateOutputDoesNotFailASuccessfulProgram(t *testing.T) {
	var r request
	if got, want := r.ended(exec.ErrWaitDelay, &output{}), r.ended(nil, &output{}); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
