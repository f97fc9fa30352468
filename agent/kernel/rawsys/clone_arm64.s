//go:build !portable

#include "go_asm.h"
#include "textflag.h"

// func clone() int
TEXT ·clone(SB), NOSPLIT|NOFRAME, $0-8
	MOVD	$const_cloneCall, R8
	MOVD	$const_cloneFlags, R0
	MOVD	ZR, R1 // the child keeps this stack

	// The return address is in a register, where the child cannot overwrite it.
	SVC

	MOVD	R0, ret+0(FP)
	RET
