/* `holdfast url`: what applications need to connect to the appliance in a directory. */

import { Mistake } from '../core/errors/mistake.ts'
import { LocalAppliance } from '../core/local/local.ts'
import { print } from '../core/output/output.ts'

export function url({ data, onlyPassword }: { data: string; onlyPassword?: boolean }): void {
  const appliance = LocalAppliance.in(data)
  if (appliance === undefined) throw new Mistake(`${data} is not the directory of an appliance.`)
  const { password, isOpen } = appliance
  if (password === undefined && !isOpen)
    throw new Mistake(
      `The files in ${data} hold no password of the user default in clear; the URL is ${appliance.url}.`,
    )
  print(onlyPassword ? (password ?? '') : withPassword(appliance.url, password))
}

/** With the user's name, because some clients take an empty one for a name. */
export function withPassword(url: string, password: string | undefined): string {
  return password === undefined
    ? url
    : url.replace('://', () => `://default:${encodeURIComponent(password)}@`)
}
