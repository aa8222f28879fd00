/* A reboot, as a stopped server with quorum writes sees it: its state file is from another boot. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

export function fakeReboot(directory: string): void {
  const path = join(directory, 'quorum.state')
  const unsummed = readFileSync(path, 'utf8').replaceAll(/"format":"[^"]*",/g, '')
  writeFileSync(path, unsummed.replaceAll(/"bootId":"[^"]*"/g, '"bootId":"earlier"'))
}
