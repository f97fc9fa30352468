package check

import (
	"container/heap"
	"time"
)

// timetable is a heap of series by the time at which they are due.
type timetable []*series

// next returns the series that is due first, or nil.
func (t timetable) next() *series {
	if len(t) == 0 {
		return nil
	}
	return t[0]
}

func (t *timetable) add(s *series) { heap.Push((*byDue)(t), s) }

func (t *timetable) remove(s *series) { heap.Remove((*byDue)(t), s.heapIndex) }

// put changes when a series of the timetable is due.
func (t *timetable) put(s *series, due time.Time) {
	s.due = due
	heap.Fix((*byDue)(t), s.heapIndex)
}

// byDue implements heap.Interface.
type byDue timetable

func (h byDue) Len() int { return len(h) }

func (h byDue) Less(i, j int) bool { return h[i].due.Before(h[j].due) }

func (h byDue) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].heapIndex, h[j].heapIndex = i, j
}

func (h *byDue) Push(x any) {
	s := x.(*series)
	s.heapIndex = len(*h)
	*h = append(*h, s)
}

func (h *byDue) Pop() any {
	last := len(*h) - 1
	s := (*h)[last]
	(*h)[last] = nil
	*h = (*h)[:last]
	return s
}
