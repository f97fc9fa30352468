package httpapi

import (
	"net/http"
	"testing"
)

func TestReviewReachesTheDirector(t *testing.T) {
	t.Parallel()
	f, reviews := newUnstartedFixture(), 0
	c := f.config()
	c.Review = func() { reviews++ }
	f.handler = newTestHandler(t, c)
	if f.want(t, http.StatusNoContent, "GET", "/v1/review", ""); reviews != 1 {
		t.Errorf("%d reviews, want 1", reviews)
	}
}
