/** Deletes keys wherever that is confirmed, among random faults. Returns the replies that showed one again. */
export function storm(cache, steps: number): string[] {
  const { prefix, servers, world } = cache
  const { network, random } = world
  const [alive, deleted, shown] = [[], [`${prefix}none`], []]
  const primaries = () => servers.filter(each => each.isReady && !each.node.replication.isReplica())
  const use = (step: number) => {
    for (const server of primaries()) {
      const reply = cache.ask(server, `EXISTS ${deleted.join(' ')}`)
      if (/^:[1-9]/.test(reply ?? '')) shown.push(`${world.time.now} ${server.host} ${reply}`)
      const key = `${prefix}${step}.${server.host}`
      if (alive.length > 2 && cache.ask(server, `DEL ${alive[0]}`)?.startsWith(':'))
        deleted.push(alive.shift())
      if (cache.ask(server, `SET ${key} v`) === '+OK') alive.push(key)
    }
  }
  cache.serving()
  for (let step = 0; step < steps; step++) {
    const [server, other] = [servers[random.below(3)], servers[random.below(3)]]
    const fault = random.below(8)
    if (fault < 3 && server.isRunning) server.kill()
    if (fault === 1) cache.wipe(server)
    if (fault < 2) server.boot()
    if (fault === 3 || fault === 4) network.cut(server.host, other.host)
    if (fault === 4) network.cut(other.host, server.host)
    if (fault === 5) network.heal()
    if (fault === 6) for (const each of servers) if (!each.isRunning) each.boot()
    world.run([0, 200, 3000, 9000][random.below(4)])
    use(step)
  }
  network.heal()
  for (const server of servers) if (!server.isRunning) server.boot()
  cache.serving()
  use(steps)
  return shown
}
