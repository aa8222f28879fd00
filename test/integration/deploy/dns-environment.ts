/* How a process gets the names of the other containers (cluster-dns.ts). */
import { readFileSync } from 'node:fs'
import { stripTypeScriptTypes } from 'node:module'
import { join } from 'node:path'

/** As JavaScript, or each thread of each pod would first load Node's compiler for TypeScript. */
const code = stripTypeScriptTypes(readFileSync(join(import.meta.dirname, 'cluster-dns.ts'), 'utf8'))

/** The variables that make Node look names up in that file. */
export function dnsEnvironment(hostsPath: string): Record<string, string> {
  return {
    NODE_OPTIONS: `--import=data:text/javascript;base64,${Buffer.from(code).toString('base64')}`,
    CLUSTER_HOSTS: hostsPath,
  }
}
