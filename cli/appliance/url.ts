/* `holdfast url`: what applications need to connect to the appliance in a directory. */

import { fstatSync } from 'node:fs'
import { isatty } from 'node:tty'
import { Mistake } from '../core/errors/mistake.ts'
import { LocalAppliance } from '../core/local/local.ts'
import { print } from '../core/output/output.ts'

interface UrlOptions {
  readonly data: string
  readonly onlyPassword?: boolean
  readonly dashboard?: boolean
}

export function url({ data, onlyPassword, dashboard }: UrlOptions): void {
  const appliance = LocalAppliance.in(data)
  if (appliance === undefined) throw new Mistake(`${data} is not the directory of an appliance.`)
  if (dashboard) return print(appliance.page)
  const { password, isOpen } = appliance
  if (password === undefined && !isOpen)
    throw new Mistake(
      `The files in ${data} hold no password of the user default in clear; the URL is ${appliance.url}.`,
    )
  print(onlyPassword ? (password ?? '') : withPassword(appliance.url, password))
}

/**
 * Whether `up` prints the password and the dashboard's token. Other output than a terminal may be a log,
 * which gets them only when nobody knows them yet. systemd's journal, which others can read, never does.
 */
export function mayShowSecrets(areNew: boolean): boolean {
  const { dev, ino } = fstatSync(1, { bigint: true })
  return isatty(1) || (areNew && process.env.JOURNAL_STREAM !== `${dev}:${ino}`)
}

/** With the user's name, because some clients take an empty one for a name. */
export function withPassword(url: string, password: string | undefined): string {
  return password === undefined
    ? url
    : url.replace('://', () => `://default:${encodeURIComponent(password)}@`)
}
