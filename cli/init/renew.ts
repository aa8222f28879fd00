/* `holdfast init --renew`: new keys and certificates in the directory of an earlier run, and nothing else. */

import { Mistake } from '../core/errors/mistake.ts'
import { shellWord } from '../core/output/hints.ts'
import { BRIDGE_FILE, CA_FILE, CA_KEY_FILE, renewCertificates } from './certificates.ts'
import { lastRunIn } from './last-run.ts'
import { deliveryOf } from './next-steps.ts'
import { Output } from './output.ts'
import { CONFIG_DIRECTORY, type InitFlags, planOf, TLS_FILES, USER } from './plan.ts'

/** @returns the lines to print */
export function renew(flags: InitFlags): string[] {
  const { hosts } = planOf(flags)
  const output = new Output(flags.output, true)
  const missed = lastRunIn(output).hosts.find(host => !hosts.includes(host))
  if (missed !== undefined && (flags.newCa || flags.finish))
    throw new Mistake(`A change of the CA is for all hosts, and --hosts lacks ${missed}.`)
  const [before, wasBridged] = [output.read(CA_FILE), output.read(BRIDGE_FILE)]
  if (flags.standbyOf !== undefined) takeCa(new Output(flags.standbyOf, false), output)
  const day = renewCertificates(output, hosts, flags).toISOString().slice(0, 10)
  const revert = output.copyReplaced()
  output.write()
  const ca = output.read(CA_FILE)!
  const finishes = flags.finish || (wasBridged && !output.read(BRIDGE_FILE))
  const install = `install -o ${USER} -g ${USER} -m 0600 holdfast-init/$host/tls/* ${CONFIG_DIRECTORY}/tls/`
  // The first line of a certificate has its serial number.
  const check = `ssh -t "$host" 'sudo grep -qF ${ca.split('\n')[1]} ${CONFIG_DIRECTORY}/${TLS_FILES.ca}'`
  const lines = [
    `Renewed the keys and certificates of ${hosts.length} hosts in ${flags.output}, until ${day}.`,
    ...(finishes ? revert : []),
    '',
    'Give each host its files. Its processes read them within a minute, without a restart:',
    ...(finishes ? [`  (for host in ${hosts.join(' ')}; do`, `    ${check} ||`] : []),
    ...(finishes ? ['      { echo "$host lacks the files of --new-ca."; exit 1; }', '  done) &&'] : []),
    `  for host in ${hosts.join(' ')}; do`,
    ...deliveryOf(shellWord(output.path('.')), install).map(line => `  ${line}`),
    '  done',
  ]
  if (output.read(BRIDGE_FILE))
    return lines.concat(
      `Both CAs are valid now. Give clients ${output.path(CA_FILE)}, and renew a standby with --standby-of.`,
      'When all hosts and clients have their files, end the old CA with --renew --finish.',
    )
  if (ca === before) return lines
  const news = finishes ? 'The old CA is no longer trusted' : 'The CA is renewed too, with the same key'
  return [...lines, `${news}. Give clients the new ${output.path(CA_FILE)}.`]
}

/** Both sites have one CA. */
function takeCa(from: Output, to: Output): void {
  const key = from.read(CA_KEY_FILE)
  if (key === undefined) throw new Mistake(`${from.path(CA_KEY_FILE)} is missing, so nothing was renewed.`)
  if (key !== to.read(CA_KEY_FILE) && !from.read(BRIDGE_FILE))
    throw new Mistake(
      `${from.path(CA_FILE)} is another CA. A standby takes it between --new-ca and --finish.`,
    )
  for (const file of [CA_FILE, CA_KEY_FILE, BRIDGE_FILE]) to.put(file, from.read(file) ?? '')
}
