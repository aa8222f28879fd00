/** Lowers `maxclients` to what the limit on open files allows after the sentinel's links and scripts. */
import type { ConfigStore } from '../../shared/config/store.ts'
import { Descriptors } from '../../shared/io/net/descriptors.ts'
import type { Log } from '../../shared/ports/log.ts'
import type { SentinelState } from '../core/types.ts'

/** Connections to a server: for commands and for the subscription. To a sentinel: for commands. */
const TO_SERVER = 2
const TO_SENTINEL = 1

/** Lowers `maxclients` if too few descriptors are available. Ends the process if none is left for clients. */
export function makeClientRoom(store: ConfigStore, state: SentinelState, log: Log): Descriptors {
  const descriptors = new Descriptors(planned(store, state), store.number('control-port') > 0)
  const wanted = store.number('maxclients')
  const room = descriptors.fit(wanted, log)
  if (room === 0) {
    log.warning(descriptors.shortage(wanted))
    process.exit(1)
  }
  if (room < wanted) store.put('maxclients', [String(room)])
  return descriptors
}

function planned(store: ConfigStore, state: SentinelState): number {
  let links = 0
  for (const { replicas, sentinels } of state.masters.values()) {
    links += TO_SERVER * (1 + replicas.size) + TO_SENTINEL * sentinels.size
  }
  const ports = ['port', 'tls-port'].filter(name => store.number(name) > 0)
  const listening = ports.length * store.list('bind').length
  const unix = store.path('unixsocket') === '' ? 0 : 1
  const control = store.number('control-port') > 0 ? store.list('control-bind').length : 0
  return links + listening + unix + control
}
