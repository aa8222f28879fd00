/** A new deployment has an append only file, beside which save points would write all data a second time. */
import { Setup } from '../../../server/config/setup.ts'

/** Whether a new server gets `save ""`: not if these lines choose save points, or rely on the default. */
export function needsNoSaves(lines: readonly (readonly string[])[]): boolean {
  if (lines.some(([name]) => name === 'save' || name === 'include')) return false
  return new Setup().with([['appendonly', 'yes'], ...lines]).text('appendonly') === 'yes'
}
