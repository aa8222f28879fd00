/* The rules of docs/internals/quorum.md, each with a change of the servers' code that switches it off. */
import { Commit } from '../../../server/log/commit.ts'
import { QuorumAdmission } from '../../../server/quorum/admission.ts'
import { Durability } from '../../../server/quorum/core/durability.ts'
import { Election } from '../../../server/quorum/core/election.ts'
import { Follower } from '../../../server/quorum/core/follower.ts'
import { Leader } from '../../../server/quorum/core/leader.ts'
import { flagBit } from '../../../shared/command/entry.ts'

/** Replaces a method, which may be private; returns a function that restores it. */
function replace({ prototype }, name: string, make: (real) => (...args) => unknown): () => void {
  const real = prototype[name]
  if (typeof real !== 'function') throw new Error(`there is no method ${name}`)
  prototype[name] = make(real)
  return () => {
    prototype[name] = real
  }
}

function repliesAtOnce(flag: number) {
  return replace(
    QuorumAdmission,
    'check',
    real =>
      function (client, entry, args, flags) {
        const before = client.awaited
        const verdict = real.call(this, client, entry, args, flags)
        if ((flags & flag) !== 0) client.awaited = before
        return verdict
      },
  )
}

export const SWITCHES: Record<string, () => () => void> = {
  'a write is confirmed when a majority has it': () => repliesAtOnce(flagBit.write),
  'a read waits for what it shows': () => repliesAtOnce(flagBit.readonly),
  'a promise ends the old epoch': () => {
    const restores = [
      replace(
        Follower,
        'promise',
        real =>
          function (epoch, candidate) {
            if (candidate === this.ctx.state.id) return real.call(this, epoch, candidate)
            this.promisedTo = candidate
            this.ctx.save({ epoch })
          },
      ),
      replace(
        Durability,
        'follows',
        real =>
          function (term) {
            return real.call(this, { ...term, epoch: this.ctx.state.epoch })
          },
      ),
    ]
    return () => {
      for (const restore of restores) restore()
    }
  },
  'the candidate gets the most advanced data': () => replace(Election, 'hasDataOf', () => () => true),
  "data has an epoch only with that epoch's first entry": () =>
    replace(
      Follower,
      'enter',
      real =>
        function (beat) {
          real.call(this, beat)
          if (this.ctx.state.intact) this.ctx.save({ dataEpoch: beat.set.epoch })
        },
    ),
  'a member that may have lost writes does not count': () =>
    replace(Durability, 'survived', () => () => true),
  'a majority agrees to each change of the set': () =>
    replace(
      Leader,
      'reconfigure',
      real =>
        function () {
          const { set, ctx } = this
          const members = set.members.filter(({ id }) => {
            return id === ctx.state.id || ctx.now - this.contact(id).heardAt < set.leaseMs / 2
          })
          if (members.length > 0 && members.length < set.members.length) this.change({ members })
          else real.call(this)
        },
    ),
  'a new leader waits for the end of the old lease': () => replace(Election, 'leaseIsOver', () => () => true),
  'a primary without a lease does not reply': () => replace(QuorumAdmission, 'mayReply', () => () => true),
  'a write that is not confirmed in time gets no reply': () =>
    replace(
      Commit,
      'giveUp',
      () =>
        function () {
          this.pass(this.waiting, 0)
          return 0
        },
    ),
}
