/** What a process finds in itself, and what its probes answer for that. */
import type { Row, Severity } from './condition-row.ts'
import { OWN_CONDITIONS, type OwnCode } from './own-conditions.ts'

/** A condition as a process finds it in itself. */
export interface Finding {
  readonly code: OwnCode
  /** The facts, as a phrase. */
  readonly detail: string
  /** The other processes that it concerns. */
  readonly processes?: readonly string[]
  /** The error that a client's write gets for it. */
  readonly refusal?: string | null
  /** It is only a warning here, whatever its row says. */
  readonly isMinor?: boolean
  /** Writes go on here, whatever its row says. */
  readonly sparesWrites?: boolean
  /** /servingz stays 200 here, whatever its row says. */
  readonly keepsClients?: boolean
}

export function severityOf({ severity }: Row, isPrimary: boolean, isMinor = false): Severity {
  if (isMinor && severity !== 'note') return 'warning'
  return severity !== 'by role' ? severity : isPrimary ? 'critical' : 'warning'
}

/** All that a process finds in itself. */
export interface Checkup {
  /** The role's name in INFO and ROLE: master, slave, sentinel. */
  readonly role: string
  readonly findings: readonly Finding[]
  /** What the probes say if nothing is wrong. */
  readonly state: string
  /** Of a replica: whether it answers reads without its link, with data that it had from its primary. */
  readonly servesStale?: boolean
}

/** The reply to a probe. */
export interface Readiness {
  ready: boolean
  role: string
  /** Why the process is not ready; if it is, a description of its state. */
  reason: string
}

export function ownSeverity({ role }: Checkup, { code, isMinor }: Finding): Severity {
  return severityOf(OWN_CONDITIONS[code], role !== 'slave', isMinor)
}

/** /readyz: whether the process can do all the work of its role. */
export function readinessOf({ role, findings, state }: Checkup): Readiness {
  const bar = findings.find(
    ({ code, refusal }) => OWN_CONDITIONS[code].unready || (refusal && role === 'master'),
  )
  return { ready: bar === undefined, role, reason: bar?.refusal ?? bar?.detail ?? state }
}

/** Whether a replica would be ready, with sound data, if promoted now. Elections prefer such a one. */
export function isReadyToLead({ findings }: Checkup): boolean {
  return !findings.some(
    ({ code }) =>
      OWN_CONDITIONS[code].avoided || (OWN_CONDITIONS[code].unready && !OWN_CONDITIONS[code].inFailover),
  )
}

/** /servingz: whether it should get clients. */
export function servingOf(checkup: Checkup): Readiness {
  const { role, findings, servesStale } = checkup
  const bar = findings.find(({ code, keepsClients }) => {
    if (keepsClients) return false
    const { sheds } = OWN_CONDITIONS[code]
    return (
      sheds === 'always' || (role === 'slave' && (sheds === 'replica' || (sheds === 'stale' && !servesStale)))
    )
  })
  if (bar === undefined) return { ...readinessOf(checkup), ready: true }
  return { ready: false, role, reason: bar.refusal ?? bar.detail }
}
