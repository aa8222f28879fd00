/**
 * The protections of a new deployment that an upgraded one lacks, each with its command. An upgrade does not
 * add them, because processes of 0.7.0 could not join again.
 */
import { type Deployment, serversOf } from '../../core/deployment/model.ts'
import { isLoopbackHost } from '../../core/io/address.ts'
import { shell } from '../../core/io/ports.ts'
import { releaseInAim } from '../../core/output/hints.ts'
import { helmSet, kubectl } from '../../core/pod/chart-ways.ts'
import type { Release } from '../../core/pod/release.ts'

/** Whole sentences. */
export function openingsOf(deployment: Deployment): string[] {
  const release = releaseInAim()
  return [plainLinks(deployment, release), release && oneSecret(release)].flatMap(text => text ?? [])
}

function plainLinks(deployment: Deployment, release: Release | null): string | null {
  const servers = serversOf(deployment)
  const links = servers.map(({ info }) => info?.plainLinks)
  if (links.includes(undefined) || servers.every(({ host }) => isLoopbackHost(host))) return null
  const facts = 'Values and passwords pass between the nodes in the clear.'
  if (release !== null) return `${facts} This encrypts them: ${helmSet(release, 'tls.encryptLinks=true')}`
  const step = links.includes('no') ? '"encrypt-links accept", and then with yes' : '"encrypt-links yes"'
  return `${facts} Restart all processes with ${step}; for init, add that to --set, and run update.sh.`
}

function oneSecret(release: Release): string | null {
  const { HOLDFAST_SERVER_USER: user, HOLDFAST_NODE_SEED_FILE: seed } = shell().env
  if (!user || seed) return null
  const patch = `'{"stringData":{"password":"<new>","node-seed":"<random>"}}'`
  return (
    "The nodes log in with the applications' password. A new password with a seed parts them: " +
    kubectl(release, `patch secret ${release.fullname}-auth -p ${patch}`)
  )
}
