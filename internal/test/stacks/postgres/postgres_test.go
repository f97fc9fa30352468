package postgres

import (
	"testing"
)

func TestOnlyPrimaryKeepsTheVIPAfterAPasswordChange(t *testing.T) {
	t.Parallel()
	stack := Pair()
	stack.MustSurvive(t, stack.MustDeploy(t), changedPassword())
}
