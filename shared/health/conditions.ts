/**
 * Everything that can be wrong with a deployment, by its code. INFO, the probes, `holdfast status`, the
 * pages, the metrics, the alerts and docs/conditions.md are made from these rows.
 *
 * A condition is critical if writes fail or may be lost, or if a failover would not work.
 */

import type { Row } from './condition-row.ts'
import { OF_A_DEPLOYMENT } from './observed-conditions.ts'
import { OWN_CONDITIONS, type OwnCode } from './own-conditions.ts'

export type Code = OwnCode | keyof typeof OF_A_DEPLOYMENT

export const CONDITIONS: Readonly<Record<Code, Row>> = { ...OWN_CONDITIONS, ...OF_A_DEPLOYMENT }

/** A later release may report a code that this one lacks. */
export function rowOf(code: string): Row | undefined {
  return Object.hasOwn(CONDITIONS, code) ? CONDITIONS[code as Code] : undefined
}
