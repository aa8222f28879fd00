/** Time: measured by code in io/, and passed to code that must not access a clock. */
export interface Clock {
  /** Wall-clock milliseconds since the Unix epoch. */
  wallMs(): number
  /** Whole wall-clock microseconds since the Unix epoch, consistent with `wallMs`. */
  wallUs(): number
  /** Monotonic microseconds from an arbitrary start; never jumps. */
  monotonicUs(): number
  /** Microseconds that this thread has run on a processor; a system call. Without it, all time counts. */
  cpuUs?(): number
}
