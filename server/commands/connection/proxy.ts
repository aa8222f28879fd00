/**
 * PROXY: how `holdfast proxy` begins a connection, or takes a session up again (docs/internals/proxy.md). It
 * needs no login, because the client's own comes later. The forms without a reply are in `ProxyLink`.
 */
import { command } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'

export const proxy = command<NodeContext>({
  name: 'PROXY',
  group: 'connection',
  since: '7.2.0',
  arity: -2,
  summary: 'Internal: lets `holdfast proxy` name its client, and ask what has become of its requests.',
  complexity: 'O(N) for N recorded replies.',
  syntax: 'verb [argument]...',
  flags: [
    'admin',
    'noscript',
    'loading',
    'stale',
    'skip_monitor',
    'skip_slowlog',
    'no_auth',
    'no_multi',
    'allow_busy',
  ],
  route: 'node',
  run: (ctx, args) => ctx.node.lazyCode.proxy().runProxy(ctx, args),
})
