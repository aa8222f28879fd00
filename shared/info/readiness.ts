/** The reply to probes of a process. */
export interface Readiness {
  ready: boolean
  /** The role's name in INFO and ROLE: master, slave, sentinel. */
  role: string
  /** Why the process is not ready; if it is, a description of its state. */
  reason: string
}
