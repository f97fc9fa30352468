// Package handover replaces a running process by a new one, for example during an upgrade. The running process starts
// the new one, which inherits its listening sockets. Then both go through these steps over a socket pair:
//
//	running process                       new process
//	Offer: protocol, sockets           ->
//	                                   <- Prepared: its configuration is valid, and its sockets are open
//	State: what it knows               ->    (the state file is free from here on)
//	                                   <- Ready: it does everything except for the next step
//	Instances: their VRRP state        ->    (the state machines pause briefly)
//	                                   <- Taken: it sends the adverts
//	Rest: everything that is not urgent ->
//
// Until Taken arrives, the running process can kill the new one and continue. After that it must not. The new process
// exits if the running one dies before the handover is complete.
//
// A message is one line of JSON. New fields may be added. A change that an older process could misunderstand needs
// another Protocol, because processes with different protocols do not hand over.
//
// The package does not know what is handed over.
package handover

// Protocol is the version of the steps and their messages.
const Protocol = 1

// Step is the step that a message belongs to. The running process sends Offer, State, Instances and Rest, and the new
// one the others.
type Step string

// The steps in order. The new process may send Refused instead of any of its steps.
const (
	Offer     Step = "offer"
	Prepared  Step = "prepared"
	State     Step = "state"
	Ready     Step = "ready"
	Instances Step = "instances"
	Taken     Step = "taken"
	Rest      Step = "rest"
	Refused   Step = "refused"
)

// environmentVariable is set for the new process. Its value is the descriptor of the socket pair. The listening sockets
// follow it.
const environmentVariable = "LVS_AGENT_HANDOVER"
