/**
 * What takes the place of a `holdfast` command in a release: the chart would undo the command, or it cannot
 * work in a pod. Hints are spelled from this table, and such commands are refused with it.
 */
import { isIP } from 'node:net'
import { hostOf, isInside, podNamed, type Release } from './release.ts'

interface ChartWay {
  /** A clause. */
  readonly why: string
  readonly command: string
}

export function kubectl({ namespace }: Release, words: string): string {
  return `kubectl -n ${namespace} ${words}`
}

/** Without a value, it puts the release's objects back as they were. */
export function helmSet(release: Release, value?: string): string {
  const { name, namespace } = release
  const set = value === undefined ? '' : ` --set ${value}`
  if (!release.isRendered)
    return `helm -n ${namespace} upgrade ${name} <chart> --reset-then-reuse-values${set}`
  const render = `helm -n ${namespace} template ${name} <chart> -f <your values>${set}`
  return `${render} | ${kubectl(release, 'apply -f -')}`
}

export function selector({ name }: Release): string {
  return `-l app.kubernetes.io/instance=${name}`
}

export function listPods(release: Release): string {
  return kubectl(release, `get pods -o wide ${selector(release)}`)
}

/** It comes back empty, and gets the data from the others. */
export function replacePod(release: Release, pod: string): string {
  const steps = [`delete pvc data-${pod} --wait=false`, `delete pod ${pod}`]
  return steps.map(words => kubectl(release, words)).join(' && ')
}

export function moreMemory(release: Release): string {
  return helmSet(release, 'server.resources.limits.memory=<more>')
}

/** The host in a word such as `sentinel=host:port`, or in a URL. */
export function hostIn(word: string): string {
  const host = hostOf(word.replace(/^\w+=|^[\w+]+:\/\/(.*@)?|\/.*$/g, ''))
  return /^\d{1,5}$/.test(word) ? '127.0.0.1' : host
}

/** Whether a word names a host by a name that is not the release's. An IP address or an ID tells nothing. */
export function namesStranger(release: Release, word: string): boolean {
  const host = hostIn(word)
  if (/^(<|-|[\da-f]{4,}$)|>$/.test(host) || isIP(host) !== 0) return false
  return !isInside(release, host) && podNamed(release, host) === undefined
}

/**
 * @param words those after `holdfast`
 * @returns null if the command works in a pod
 */
export function chartWay(release: Release, words: readonly string[]): ChartWay | null {
  const [subcommand = '', verb = '', first = ''] = words
  const { fullname, name, namespace } = release
  const byValue = (what: string, value: string): ChartWay => ({
    why: `the chart decides the number of ${what}, and would undo this`,
    command: helmSet(release, `${value}=<number>`),
  })
  switch (subcommand) {
    case 'up':
      return { why: 'Kubernetes starts the processes', command: listPods(release) }
    case 'down':
      return {
        why: 'Kubernetes would start them again',
        command: release.isRendered
          ? kubectl(release, 'delete -f <your manifests>')
          : `helm -n ${namespace} uninstall ${name}`,
      }
    case 'init':
      return { why: 'the chart writes the configuration', command: helmSet(release, '<value>=<setting>') }
    case 'quorum-writes':
      return {
        why: 'the chart decides the mode, and would undo this',
        command: helmSet(release, `server.quorumWrites=${verb}`),
      }
    case 'rotate-password':
      return {
        why: `the release follows the password in its Secret, which is ${fullname}-auth or your own`,
        command: kubectl(release, `patch secret ${fullname}-auth -p '{"stringData":{"password":"<new>"}}'`),
      }
  }
  const pod = podNamed(release, hostIn(first))
  switch (`${subcommand} ${verb}`) {
    case 'members replace':
      return {
        why: 'the chart keeps its pods as members, and would undo this; a pod is replaced under its own name',
        command: replacePod(release, pod ?? '<pod>'),
      }
    case 'members add':
    case 'members remove':
      if (first.startsWith('proxy=')) return byValue('proxies', 'proxy.replicas')
      if (first.startsWith('sentinel=') || pod?.startsWith(`${fullname}-sentinel-`))
        return byValue('sentinels', 'sentinel.replicas')
      return byValue('servers', 'server.replicas')
    case 'cluster add-replica':
    case 'cluster remove-node':
      return byValue('servers', 'server.replicas')
    case 'cluster add-shard':
    case 'cluster remove-shard':
      return byValue('shards', 'cluster.shards')
    case 'cluster create':
      return {
        why: 'the manager forms the cluster',
        command: kubectl(release, `logs deployment/${fullname}-manager`),
      }
  }
  return null
}
