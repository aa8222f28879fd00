/* `holdfast init --renew`: new certificates in the directory of an earlier run. Nothing else is touched. */
import { shellWord } from '../hints.ts'
import { CA_FILE, renewCertificates } from './certificates.ts'
import { Output } from './output.ts'
import { CONFIG_DIRECTORY, type InitFlags, planOf, USER } from './plan.ts'

/** @returns the lines to print */
export function renew(flags: InitFlags): string[] {
  const { hosts } = planOf(flags)
  const output = new Output(flags.output, true)
  const { expiry, hasNewCa } = renewCertificates(output, hosts)
  output.copyReplaced()
  output.write()
  const day = expiry.toISOString().slice(0, 10)
  const install = `install -o ${USER} -g ${USER} -m 0600 holdfast-init/$host/tls/* ${CONFIG_DIRECTORY}/tls/`
  return [
    `Renewed the certificates of ${hosts.length} hosts in ${flags.output}, until ${day}.`,
    ...(hasNewCa
      ? [`The CA is renewed too, with the same key. Give clients the new ${output.path(CA_FILE)}.`]
      : []),
    '',
    'Give each host its files. Servers and sentinels read them within a minute, without a restart:',
    `  for host in ${hosts.join(' ')}; do`,
    `    tar -C ${shellWord(output.path('.'))} -cf - "./$host/tls" |`,
    `      ssh "$host" 'mkdir -p holdfast-init && tar -C holdfast-init -xf -'`,
    `    ssh -t "$host" "sudo ${install} && rm -r holdfast-init/$host"`,
    '  done',
  ]
}
