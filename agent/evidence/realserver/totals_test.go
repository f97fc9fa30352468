package realserver

import "testing"

func TestPacketsTellAWaitingClientFromOneWithAResponse(t *testing.T) {
	for _, usual := range []float64{4.8, 5, 5.4, 5.8} {
		waiting, served := packets{sent: 3, usual: usual}, packets{sent: 4, usual: usual}
		if waiting.showResponses() || !served.showResponses() {
			t.Errorf("beside %.1f packets, 3 show a response: %t, and 4: %t", usual, waiting.showResponses(), served.showResponses())
		}
	}
}
