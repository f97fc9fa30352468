//go:build !portable

#include "go_asm.h"
#include "textflag.h"

// func clone() int
TEXT ·clone(SB), NOSPLIT|NOFRAME, $0-8
	MOVQ	$const_cloneCall, AX
	MOVQ	$const_cloneFlags, DI
	XORQ	SI, SI // the child keeps this stack

	// The child's next call overwrites the return address, so the parent keeps it in a register.
	POPQ	BX
	SYSCALL
	PUSHQ	BX

	MOVQ	AX, ret+0(FP)
	RET
