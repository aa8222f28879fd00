/* The cluster that `make kube-test` has started (cluster/cluster.sh), as its administrator sees it. */
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { inspect } from 'node:util'
import { Api } from '../../cli/kubernetes/api.ts'

export const directory = process.env.KUBE_CLUSTER!
/** The address of the control plane, where the tests run too. */
export const OWN_ADDRESS = '10.200.0.1'
const PATIENCE_MS = 240_000

const api = new Api({
  HOLDFAST_SERVICE_ACCOUNT: join(directory, 'state'),
  KUBERNETES_SERVICE_HOST: OWN_ADDRESS,
  KUBERNETES_SERVICE_PORT: '6443',
})

export interface Pod {
  namespace: string
  name: string
  uid: string
  ip: string
  node: string
  labels: Record<string, string>
  containerId: string
  restarts: number
  /** Wall-clock ms, in whole seconds; NaN if the container does not run, or is not ready. */
  startedAt: number
  readyAt: number
}

/** Resolves with the output of a program; rejects with it if the program fails. */
export function run(program: string, args: string[], input = ''): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = execFile(program, args, { maxBuffer: 1 << 26, timeout: 900_000 }, (error, out, err) =>
      error ? reject(new Error(`${program} ${args.join(' ')}\n${out}${err}`)) : resolve(out),
    )
    child.stdin!.on('error', () => {}).end(input)
  })
}

export async function until<T>(
  what: string,
  read: () => Promise<T>,
  accept: (value: T) => unknown = Boolean,
) {
  for (const deadline = performance.now() + PATIENCE_MS; ; await sleep(500)) {
    const [result] = await Promise.allSettled([read()])
    if (result.status === 'fulfilled' && accept(result.value)) return result.value
    if (performance.now() > deadline) throw new Error(`${what}: in the end ${inspect(result, { depth: 3 })}`)
  }
}

/** Polling with kubectl would take the processors from the pods. */
export async function get(path: string) {
  return JSON.parse(await api.ask('GET', path))
}

/** The pods that run or will, without those that are being deleted. */
export async function podsIn(namespace: string): Promise<Pod[]> {
  const { items } = await get(`/api/v1/namespaces/${namespace}/pods`)
  return items
    .filter(({ metadata, spec }) => !metadata.deletionTimestamp && spec.restartPolicy === 'Always')
    .map(({ metadata: { name, uid, labels }, spec, status }) => {
      const container = status.containerStatuses?.[0]
      const ready = status.conditions?.find(({ type, status }) => type === 'Ready' && status === 'True')
      return {
        ...{ namespace, name, uid, labels, ip: status.podIP, node: spec.nodeName },
        containerId: container?.containerID?.split('//')[1],
        restarts: container?.restartCount ?? 0,
        startedAt: Date.parse(container?.state.running?.startedAt),
        readyAt: Date.parse(ready?.lastTransitionTime),
      }
    })
}

/** The pods to which a Service gives new connections. */
export async function endpointsOf(namespace: string, service: string): Promise<string[]> {
  const query = `labelSelector=kubernetes.io/service-name=${service}`
  const { items } = await get(`/apis/discovery.k8s.io/v1/namespaces/${namespace}/endpointslices?${query}`)
  const all = items.flatMap(({ endpoints }) => endpoints ?? [])
  return all.flatMap(({ conditions, targetRef }) => (conditions.ready ? [targetRef.name] : [])).sort()
}

export async function signal({ node, containerId }: Pod, name: string): Promise<void> {
  const socket = join(directory, 'state', node, 'containerd.sock')
  await run('ctr', ['-a', socket, '-n', 'k8s.io', 'tasks', 'kill', '-s', name, containerId])
}

/** SIGKILL for the pod's process. Resolves when the kubelet has started it again. */
export async function kill(killed: Pod): Promise<void> {
  const { namespace, uid, restarts } = killed
  await signal(killed, 'KILL')
  const isBack = (pods: Pod[]) => !pods.some(pod => pod.uid === uid && pod.restarts === restarts)
  await until('it starts again', () => podsIn(namespace), isBack)
}

/** The node has no network while `work` runs. */
export async function whileCutOff(node: string, work: () => Promise<unknown>): Promise<void> {
  const cable = (verb: string) =>
    run(join(import.meta.dirname, 'cluster/cluster.sh'), [directory, verb, node.replace('node-', '')])
  await cable('cut')
  await work().finally(() => cable('join'))
}

/** While `work` runs, pods get no answer from the API. The kubelets still do. */
export async function whileApiIsOutOfReach(work: () => Promise<unknown>): Promise<void> {
  const rule = 'type filter hook input priority 0; ip saddr 10.244.0.0/16 tcp dport 6443 drop;'
  await run('nft', ['-f', '-'], `table ip no_api { chain input { ${rule} }; }\n`)
  await work().finally(() => run('nft', ['delete table ip no_api']))
}

/** Moves the pod's volume to a small file system, which only its node sees. The next container gets that. */
export async function shrinkVolume({ uid, node }: Pod, megabytes: number): Promise<void> {
  // Another cluster on this machine has the same addresses.
  const pattern = `^kubelet .* ${directory}/state/kubeconfig --node-ip 10.200.0.1${node.at(-1)}$`
  const kubelet = (await run('pgrep', ['-f', pattern])).trim()
  const script = `cd /var/lib/kubelet/pods/${uid}/volumes/kubernetes.io~local-volume && volume=$(echo pvc-*) &&
    mkdir /run/copy && mount -t tmpfs -o size=${megabytes}m tmpfs /run/copy && cp -aT $volume /run/copy &&
    mount --bind /run/copy $volume && umount /run/copy && rmdir /run/copy`
  await run('nsenter', ['--target', kubelet, '--user', '--mount', '--pid', 'sh', '-c', script])
}

/** The node is drained without a flag that overrules a refusal, and takes pods again after `work`. */
export async function whileDrained(node: string, work: () => Promise<unknown>): Promise<void> {
  await run('kubectl', ['drain', node, '--timeout=4m'])
    .then(work)
    .finally(() => run('kubectl', ['uncordon', node]))
}

/**
 * While `work` runs, each change of a pod by a pod of this namespace takes that long, and then succeeds or
 * fails: the API server waits for a webhook that never answers.
 */
export async function whileApiIsSlow(
  namespace: string,
  seconds: number,
  outcome: 'succeeds' | 'fails',
  work: () => Promise<unknown>,
): Promise<void> {
  const sockets: Socket[] = []
  const silent = createServer(socket => sockets.push(socket.on('error', () => {})))
  await once(silent.listen(0, OWN_ADDRESS), 'listening')
  const webhook = {
    name: 'slow.holdfast.io',
    admissionReviewVersions: ['v1'],
    sideEffects: 'None',
    clientConfig: { url: `https://${OWN_ADDRESS}:${silent.address().port}` },
    rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['UPDATE'], resources: ['pods'] }],
    matchConditions: [
      {
        name: 'pods',
        expression: `request.userInfo.username.startsWith('system:serviceaccount:${namespace}:')`,
      },
    ],
    timeoutSeconds: seconds,
    failurePolicy: outcome === 'succeeds' ? 'Ignore' : 'Fail',
  }
  const kind = 'ValidatingWebhookConfiguration'
  const object = { apiVersion: 'admissionregistration.k8s.io/v1', kind, metadata: { name: 'slow' } }
  await run('kubectl', ['create', '-f', '-'], JSON.stringify({ ...object, webhooks: [webhook] }))
  await work().finally(async () => {
    await run('kubectl', ['delete', kind, 'slow'])
    silent.close()
    for (const socket of sockets) socket.destroy()
  })
  if (sockets.length === 0) throw new Error('no request has met the slow API')
}
