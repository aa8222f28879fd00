/** Lowers `maxclients` to what the limit on open files allows, as in Redis. */
import type { Objection, Prepared } from '../../../shared/config/change.ts'
import type { ConfigStore } from '../../../shared/config/store.ts'
import { Descriptors, THREAD_DESCRIPTORS } from '../../../shared/io/net/descriptors.ts'
import type { Log } from '../../../shared/ports/log.ts'
import { backupLocation } from '../../config/directives/backup.ts'

/** Descriptor of the link to the primary. */
const LINK = 1
/** The append only file, its checksum file and its lock. */
const AOF = 3
/** The file that tells the resident size. */
const STATM = 1
/** Worker threads that stay. */
const WORKERS = 1
const TOO_MANY = 'The operating system is not able to handle the specified number of clients'

/**
 * Lowers `maxclients` if too few descriptors are available, now and at each CONFIG SET. Ends the process if
 * none is left for clients.
 */
export function makeClientRoom(store: ConfigStore, log: Log): Descriptors {
  const optional = STATM + WORKERS * THREAD_DESCRIPTORS
  const descriptors = new Descriptors(planned(store), store.number('control-port') > 0, optional)
  const wanted = store.number('maxclients')
  const room = descriptors.fit(wanted, log)
  if (room === 0) {
    log.warning(descriptors.shortage(wanted))
    process.exit(1)
  }
  if (room < wanted) store.put('maxclients', [String(room)])
  store.onPrepare(['maxclients'], (): Prepared | Objection => {
    const most = store.number('maxclients')
    const fitting = descriptors.fit(most, log)
    if (fitting >= most) return {}
    return {
      reason: `${TOO_MANY}, try with ${fitting}`,
    }
  })
  return descriptors
}

/** Descriptors that will be opened after the start, except for clients. */
function planned(store: ConfigStore): number {
  const ports = ['port', 'tls-port', 'primary-port'].filter(name => store.number(name) > 0)
  const bus = store.bool('cluster-enabled') ? 1 : 0
  const listening = (ports.length + bus) * store.list('bind').length
  const unix = store.path('unixsocket') === '' ? 0 : 1
  const control = store.number('control-port') > 0 ? store.list('control-bind').length : 0
  const log = store.bool('appendonly') ? AOF : 0
  const threads = (store.number('io-threads') - 1) * THREAD_DESCRIPTORS
  const backups = backupLocation(store) === '' ? 0 : 2 * THREAD_DESCRIPTORS
  return listening + unix + control + log + threads + backups + LINK
}
