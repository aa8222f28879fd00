/** Small parts that several panels use. */
import type { ComponentChildren } from 'preact'
import { useRef, useState } from 'preact/hooks'

const COPIED_MS = 2000

interface Folded {
  title: string
  note?: string
  class?: string
  children: ComponentChildren
}

/** A line that opens. What is closed is not drawn. */
export function Fold({ title, note, class: name = '', children }: Folded) {
  const [isOpen, setOpen] = useState(false)
  return (
    <details class={`fold ${name}`} aria-label={title} onToggle={event => setOpen(event.currentTarget.open)}>
      <summary>
        {title} <small>{note}</small>
      </summary>
      {isOpen && <div>{children}</div>}
    </details>
  )
}

interface Pressed {
  onClick: () => void
  disabled: boolean
  children: ComponentChildren
}

/** With the attribute `disabled`, a button would lose the focus. */
export function Button({ onClick, disabled, children }: Pressed) {
  return (
    <button type="button" class="quiet" aria-disabled={disabled} onClick={() => disabled || onClick()}>
      {children}
    </button>
  )
}

/** A command for a shell, with a button that copies it. */
export function Command({ text }: { text: string }) {
  const code = useRef<HTMLElement>(null)
  const [isCopied, setCopied] = useState(false)
  const copy = (): void => {
    getSelection()?.selectAllChildren(code.current!)
    // A page that comes over plain HTTP has no navigator.clipboard.
    setCopied(document.execCommand('copy'))
    setTimeout(() => setCopied(false), COPIED_MS)
  }
  return (
    <span class="command">
      <code ref={code}>{text}</code>
      <button type="button" class="quiet" onClick={copy}>
        {isCopied ? 'Copied' : 'Copy'}
      </button>
    </span>
  )
}
