/**
 * HOLDFAST_MACHINE names the host of a process whose address does not, such as the node of a pod. It is no
 * directive, because an earlier release must start with it too.
 */
import { word } from '../../replication/schema.ts'

/** '' without one. Ends the process if it is no name. */
export function announcedMachine(): string {
  const name = process.env.HOLDFAST_MACHINE ?? ''
  if (word(name)) return name
  console.error('HOLDFAST_MACHINE must have at most 255 ASCII characters, without spaces and commas.')
  process.exit(1)
}
