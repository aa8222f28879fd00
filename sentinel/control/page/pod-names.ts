/** Calls pods as kubectl does: `holdfast-1`, not `holdfast-1.holdfast-data.shop.svc.cluster.local`. */
const POD = /([a-z0-9][-a-z0-9]*)\.[-a-z0-9]+\.[-a-z0-9]+\.svc(?:\.[-a-z0-9]+)*/g

/** A quoted command keeps the names that it needs to connect. */
export function shortenPods(text: string): string {
  return text
    .split(/("holdfast [^"]*")/)
    .map((part, at) => (at % 2 === 0 ? part.replace(POD, '$1') : part))
    .join('')
}
