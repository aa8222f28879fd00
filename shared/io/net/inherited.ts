/**
 * The listening sockets that a supervisor passes on, by systemd's protocol: `LISTEN_FDS` descriptors from 3
 * on. `holdfast up` cannot know the pid before the start, so `LISTEN_PID` may be missing.
 */
export function inheritedSockets(): number[] {
  const { LISTEN_FDS = '', LISTEN_PID = `${process.pid}` } = process.env
  if (LISTEN_PID !== `${process.pid}` || !/^\d{1,3}$/.test(LISTEN_FDS)) return []
  return Array.from({ length: Number(LISTEN_FDS) }, (_, i) => 3 + i)
}
