/** What `check` has found. The same finding in several places is listed once. */
import type { KeysByType } from '../../core/files/keys-by-type.ts'

export interface Finding {
  /**
   * `blocker`: it would be refused or lost. `unchecked`: the source did not let us look. `note`: it is
   * accepted, and has no effect, or one that is easily overlooked.
   */
  readonly severity: 'blocker' | 'unchecked' | 'note'
  readonly kind: 'version' | 'data' | 'type' | 'module' | 'command' | 'directive' | 'user' | 'access'
  readonly message: string
  /** Addresses, files, or lines of files. */
  readonly places: string[]
}

const ORDER = ['blocker', 'unchecked', 'note']

export class Findings {
  /** What was looked at, in words. */
  readonly checked: string[] = []
  private readonly byMessage = new Map<string, Finding>()

  add(severity: Finding['severity'], kind: Finding['kind'], place: string, message: string): void {
    const finding = this.byMessage.get(message) ?? { severity, kind, message, places: [] }
    this.byMessage.set(message, finding)
    if (!finding.places.includes(place)) finding.places.push(place)
  }

  addUnsupported(place: string, keys: KeysByType): void {
    for (const each of keys.describe()) this.add('blocker', 'type', place, `Holdfast cannot store ${each}.`)
  }

  /** The most severe first. */
  get all(): Finding[] {
    return [...this.byMessage.values()].sort((a, b) => ORDER.indexOf(a.severity) - ORDER.indexOf(b.severity))
  }
}
