/** The servers and sentinels that a sentinel monitors: the JSON reply of the control plane. */
import type { Node } from './monitored.ts'
import type { Subject } from './subject.ts'

export function sentinelTopology({ sentinel: { state }, masters }: Subject) {
  return {
    role: 'sentinel',
    my_id: state.myid,
    my_host: state.announceIp,
    my_port: state.announcePort || state.port,
    current_epoch: state.currentEpoch,
    tilt: state.tilt,
    masters: masters.map(master => ({
      name: master.name,
      address: master.address,
      run_id: master.runId,
      flags: master.flags,
      status: master.status,
      quorum: master.quorum,
      ckquorum: master.ckquorum,
      config_epoch: master.configEpoch,
      failover_state: master.failoverState,
      silent_milliseconds: master.lastOkPingReplyMs,
      replicas: master.replicas.map(replica => ({
        ...node(replica),
        offset: replica.offset,
        priority: replica.priority,
        link_up: replica.linkUp,
      })),
      sentinels: master.peers.map(node),
    })),
  }
}

/** The reply to GET /topology, whose fields are fixed; /api/v1/topology is the one that grows. */
export function shortTopology(subject: Subject) {
  const { role, my_id, current_epoch, tilt, masters } = sentinelTopology(subject)
  return {
    role,
    my_id,
    current_epoch,
    tilt,
    masters: masters.map(({ run_id, flags, silent_milliseconds, ...master }) => ({
      ...master,
      replicas: master.replicas.map(({ link_up, ...replica }) => replica),
    })),
  }
}

function node({ address, runId, flags }: Node) {
  return { address, run_id: runId, flags }
}
