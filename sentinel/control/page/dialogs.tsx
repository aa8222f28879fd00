/** The dialogs of the page: for the token, and to confirm a failover. */
import type { ComponentChildren, TargetedSubmitEvent } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { keepToken, Refused, token, tokenRefusal } from './source.ts'
import type { Verdict } from './verdict.ts'

type Submitted = TargetedSubmitEvent<HTMLFormElement>

const tokenIn = (form: HTMLFormElement): string => String(new FormData(form).get('token') ?? '')

const keepingToken =
  (onGiven: () => void) =>
  (event: Submitted): void => {
    event.preventDefault()
    keepToken(tokenIn(event.currentTarget))
    onGiven()
  }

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
  return (
    <form class="panel ask" onSubmit={keepingToken(onGiven)}>
      <h2>This {who} wants a token</h2>
      <p role="alert">{why}.</p>
      <TokenField />
      <button type="submit">Show the topology</button>
    </form>
  )
}

/** Shown in place of the data that a page without the token lacks. */
export function Unlock({ onGiven }: { onGiven: () => void }) {
  return (
    <form class="unlock" onSubmit={keepingToken(onGiven)}>
      <span>Big and hot keys, arguments and clients need a control-token, or "holdfast doctor".</span>
      <input name="token" type="password" aria-label="control-token" autoComplete="off" required />
      <button type="submit">Show keys</button>
      <span class="problem" role="alert">
        {tokenRefusal()}
      </span>
    </form>
  )
}

/** What the clocks of these replicas would do to the keys. */
export function ClockWarnings({ heirs, verdict }: { heirs: readonly string[]; verdict: Verdict }) {
  return verdict.problems
    .filter(({ code, address }) => code === 'clock-skew' && heirs.includes(address!))
    .map(({ address, message }) => (
      <p key={address} class="problem">
        {message}
      </p>
    ))
}

interface Question {
  name: string
  /** Resolves when the failover has begun. */
  begin: () => Promise<unknown>
  onClose: () => void
  /** What will happen. */
  children: ComponentChildren
}

export function FailOverDialog({ name, begin, onClose, children }: Question) {
  const dialog = useRef<HTMLDialogElement>(null)
  const [asksToken, setAsksToken] = useState(token() === '')
  const [problem, setProblem] = useState('')
  const [busy, setBusy] = useState(false)
  useEffect(() => dialog.current!.showModal(), [])

  const confirmed = async (event: Submitted): Promise<void> => {
    event.preventDefault()
    if (busy) return
    if (asksToken) keepToken(tokenIn(event.currentTarget))
    setBusy(true)
    try {
      await begin()
      dialog.current!.close()
    } catch (error) {
      const refused = error instanceof Refused && error.status === 401
      setAsksToken(asksToken || refused)
      setProblem((error as Error).message)
      setBusy(false)
    }
  }

  return (
    <dialog ref={dialog} onClose={onClose} aria-labelledby="question">
      <form onSubmit={confirmed}>
        <h2 id="question">Fail over {name}?</h2>
        {children}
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
          <button type="submit" class="danger" aria-disabled={busy}>
            Fail over now
          </button>
        </footer>
      </form>
    </dialog>
  )
}
