/**
 * The value of `journal-webhook`. Its options follow a `#`, which no receiver is sent. So one secret value
 * holds everything about a receiver, and earlier releases accept it.
 */

const FORMATS = ['holdfast', 'discord', 'teams', 'pagerduty', 'alertmanager'] as const
export const SEVERITIES = ['info', 'warning', 'critical'] as const

export interface Receiver {
  readonly url: URL
  readonly format: (typeof FORMATS)[number]
  /** The least that it gets. */
  readonly severity: (typeof SEVERITIES)[number]
  /** What the messages call the deployment. */
  readonly name: string | undefined
  /** PagerDuty's integration key. */
  readonly key: string | undefined
  /** Each signs every request. */
  readonly secrets: readonly string[]
  /** A sentence for each option that is ignored. None repeats anything of the value. */
  readonly warnings: readonly string[]
}

const oneOf = (words: readonly string[]): [RegExp, string] => [
  new RegExp(`^(${words.join('|')})$`),
  `one of ${words.join(', ')}`,
]

const OPTIONS: ReadonlyMap<string, [form: RegExp, inWords: string]> = new Map([
  ['format', oneOf(FORMATS)],
  ['severity', oneOf(SEVERITIES)],
  ['name', [/^[\w./-]{1,64}$/, "up to 64 letters, digits, '.', '_', '/' and '-'"]],
  ['key', [/^\w{32}$/, "the 32 characters of PagerDuty's integration key"]],
  ['secret', [/^whsec_[A-Za-z0-9+/]{32,86}={0,2}$/, 'whsec_ and 24 to 64 bytes in base64']],
])

/** @param value has passed the directive's check */
export function readReceiver(value: string): Receiver {
  const url = new URL(value)
  // Base64 has plus signs, which are no blanks here.
  const options = new URLSearchParams(url.hash.slice(1).replaceAll('+', '%2B'))
  const faults = new Set<string>()
  for (const [option, given] of [...options]) {
    const [form, inWords] = OPTIONS.get(option) ?? []
    if (form?.test(given)) continue
    options.delete(option, given)
    faults.add(form ? `${option} must be ${inWords}` : `the options are ${[...OPTIONS.keys()].join(', ')}`)
  }
  if (options.has('format', 'pagerduty') !== options.has('key')) {
    options.delete('format', 'pagerduty')
    options.delete('key')
    faults.add('format=pagerduty and key need each other')
  }
  const { format = 'holdfast', severity, name, key } = Object.fromEntries(options) as Partial<Receiver>
  url.hash = ''
  const usual = format === 'alertmanager' ? 'warning' : 'info'
  const warnings = [...faults].map(
    fault => `An option after the # of journal-webhook has no effect: ${fault}.`,
  )
  return { url, format, severity: severity ?? usual, name, key, secrets: options.getAll('secret'), warnings }
}
