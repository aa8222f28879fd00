/** The channels of keyspace notifications, which servers and proxies treat apart from other messages. */

const OF_NOTIFICATIONS = ['__keyspace@', '__keyevent@', '__subkeyspace', '__subkeyevent@']

/** Whether a keyspace notification could match it. A pattern is judged by what precedes its wildcards. */
export function mayBeNotified(name: string, isPattern: boolean): boolean {
  const literal = isPattern ? name.split(/[*?[\\]/, 1)[0]! : name
  return OF_NOTIFICATIONS.some(
    each => literal.startsWith(each) || (literal !== name && each.startsWith(literal)),
  )
}
