/** The dialogs of the page: for the token, and to confirm a failover. */
import type { TargetedSubmitEvent } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { failOver, keepToken, Refused, token } from './source.ts'
import { isAway, type Master } from './topology.ts'

type Submitted = TargetedSubmitEvent<HTMLFormElement>

const tokenIn = (form: HTMLFormElement): string => String(new FormData(form).get('token') ?? '')

function TokenField() {
  return (
    <label>
      Token <small>the value of control-token in its configuration</small>
      <input name="token" type="password" autoComplete="off" required />
    </label>
  )
}

/** Shown instead of the page while the sentinel or node requires a token. */
export function AskToken({ who, why, onGiven }: { who: string; why: string; onGiven: () => void }) {
  const given = (event: Submitted): void => {
    event.preventDefault()
    keepToken(tokenIn(event.currentTarget))
    onGiven()
  }
  return (
    <form class="panel ask" onSubmit={given}>
      <h2>This {who} wants a token</h2>
      <p>{why}.</p>
      <TokenField />
      <button type="submit">Show the topology</button>
    </form>
  )
}

export function FailOverDialog({ master, onClose }: { master: Master; onClose: () => void }) {
  const dialog = useRef<HTMLDialogElement>(null)
  const [asksToken, setAsksToken] = useState(token() === '')
  const [problem, setProblem] = useState('')
  const [busy, setBusy] = useState(false)
  useEffect(() => dialog.current!.showModal(), [])

  const confirmed = async (event: Submitted): Promise<void> => {
    event.preventDefault()
    if (asksToken) keepToken(tokenIn(event.currentTarget))
    setBusy(true)
    try {
      await failOver(master.name)
      dialog.current!.close()
    } catch (error) {
      const refused = error instanceof Refused && error.status === 401
      if (refused) keepToken('')
      setAsksToken(asksToken || refused)
      setProblem((error as Error).message)
      setBusy(false)
    }
  }

  const fit = master.replicas.filter(replica => !isAway(replica) && replica.priority > 0)
  return (
    <dialog ref={dialog} onClose={onClose} aria-labelledby="question">
      <form onSubmit={confirmed}>
        <h2 id="question">Fail over {master.name}?</h2>
        <p>
          <b>{master.address}</b> stops being the primary, and{' '}
          {whoTakesOver(fit.map(({ address }) => address))}. Clients that ask the sentinels follow by
          themselves; writes wait for a moment.
        </p>
        {asksToken && <TokenField />}
        {problem !== '' && (
          <p class="problem" role="alert">
            {problem}
          </p>
        )}
        <footer>
          <button type="button" class="quiet" onClick={() => dialog.current!.close()} autofocus={!asksToken}>
            Cancel
          </button>
          <button type="submit" class="danger" disabled={busy}>
            Fail over now
          </button>
        </footer>
      </form>
    </dialog>
  )
}

function whoTakesOver(fit: readonly string[]): string {
  if (fit.length === 0) return 'no replica is fit to take over: the sentinels will give up'
  if (fit.length === 1) return `${fit[0]} takes over`
  return `the best of ${fit.join(' and ')} takes over`
}
