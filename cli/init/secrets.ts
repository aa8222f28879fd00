/* The secrets of a deployment: a file each, made when it is first needed and changed only by a rotation. */
import { lookalikeIn } from '../../shared/config/edited-text.ts'
import { fromUtf8, quoteIfNeeded } from '../../shared/config/split-args.ts'
import { DEPLOYMENT_ID } from '../../shared/replication/deployment.ts'
import { Mistake } from '../core/errors/mistake.ts'
import { randomHex } from '../core/io/ports.ts'
import type { Output } from './output.ts'
import type { InitFlags, Plan } from './plan.ts'

export const SECRETS = 'secrets'
/** Until a rotation is finished: the line with which a new sentinel takes the old password too. */
export const ROTATION_FILE: string = `${SECRETS}/rotation`

const FORMS = {
  password: [/^[^\r\n]+$/, 'one line that is not empty'],
  'control-token': [/^[!-~]+$/, 'one word of ASCII'],
  'node-secret': [/^[^\r\n]{16,}$/, 'one line of 16 characters or more'],
  'cluster-secret': [/^[^\r\n]{16,}$/, 'one line of 16 characters or more'],
  'deployment-id': [DEPLOYMENT_ID, 'up to 64 letters, digits, dots, - and _'],
} as const

/** What comes along when a secret is copied from a configuration file. */
const COPIED = /^[ \t"']|[ \t"']$|^(masterauth|requirepass|cluster-secret) /

/** Returns a secret, one character per byte. */
export type Secrets = (name: keyof typeof FORMS) => string

export function secretsIn(
  output: Output,
  { services }: Plan,
  { password, standbyOf, growFrom }: InitFlags,
  earlierId: string | undefined,
): Secrets {
  const earlier = services
    .filter(({ kind }) => kind !== 'proxy')
    .map(({ host, configFile }) => `${host}/${configFile}`)
    .find(name => output.read(name))
  return name => {
    const file = `${SECRETS}/${name}`
    const [form, wanted] = FORMS[name]
    const given = name === 'password' && password !== undefined ? fromUtf8(password) : undefined
    if (given !== undefined && !form.test(given)) throw new Mistake(`The password must be ${wanted}.`)
    const make = (): string => {
      if (name === 'deployment-id') return `${earlierId ?? randomHex(8)}\n`
      if (earlier === undefined) return `${given ?? randomHex(24)}\n`
      // That file may have the only copy.
      throw new Mistake(
        `${output.path(file)} is missing; restore it from ${output.path(earlier)}, or change --output.`,
      )
    }
    const secret = output.keep(file, make).replace(/[\r\n]+$/, '')
    if (!form.test(secret)) throw new Mistake(`${output.path(file)} must hold ${wanted}.`)
    const isCopy = (standbyOf ?? growFrom) !== undefined && (name === 'password' || name === 'node-secret')
    const isMeant =
      isCopy || secret === given || (earlier && output.read(earlier)!.includes(` ${quoteIfNeeded(secret)}\n`))
    if (!isMeant && (COPIED.test(secret) || (name !== 'password' && lookalikeIn(secret))))
      throw new Mistake(
        `${output.path(file)} must hold only the secret: no directive, quotes, or spaces around it.`,
      )
    if (given === undefined || given === secret) return secret
    throw new Mistake(
      `${output.path(file)} holds another password, and stays; leave out --password and HOLDFAST_PASSWORD. ` +
        'If it has missed a rotation, give the present one to ' +
        `"holdfast rotate-password --files ${output.path('.')} [target]".`,
    )
  }
}
