/**
 * HOLDFAST_MACHINE names the host of a process whose address does not, such as the node of a pod, and
 * HOLDFAST_ZONE the zone of that host.
 */
import { word } from '../../replication/schema.ts'

/** '' without one. Ends the process if it is no name. */
function announced(variable: string): string {
  const name = process.env[variable] ?? ''
  if (word(name)) return name
  console.error(`${variable} must have at most 255 ASCII characters, without spaces and commas.`)
  process.exit(1)
}

export function announcedPlace(): { machine: string; zone: string } {
  return { machine: announced('HOLDFAST_MACHINE'), zone: announced('HOLDFAST_ZONE') }
}
