/** What the core asks the machine. Every call returns at once. */
export interface Environment {
  /** Its name, if this process announces one. */
  readonly machine?: string
  /** The same for the zone of that host. */
  readonly zone?: string
  /** Whether the file exists and is executable (notification-script, client-reconfig-script). */
  canExecute(path: string): boolean
  /** Whether the host is an IP address or, if resolve-hostnames is on, a name that resolves. */
  canResolve(host: string, resolveHostnames: boolean): boolean
  /** The IP address from the last lookup of a host name; the host itself while none is known. */
  addressOf(host: string): string
  /** A signature of the text that only a holder of the password can make, without commas and spaces. */
  sign(password: string, text: string): string
}
