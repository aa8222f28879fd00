/*
 * Debian's Chromium, controlled by playwright-core, with a temporary profile, and without requests to
 * anything but the page.
 */
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { type BrowserContext, chromium, type Page } from 'playwright-core'

const quiet = [
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
]

export interface Browser {
  context: BrowserContext
  close: () => Promise<void>
}

/** The text of an element, after all folds of the page have been opened. */
export async function unfoldedText(page: Page, selector: string): Promise<string> {
  await page.evaluate("for (const fold of document.querySelectorAll('details')) fold.open = true")
  await page.waitForFunction("!document.querySelector('details[open]:not(:has(> div))')")
  return page.locator(selector).innerText()
}

/** Rejects when there is no Chromium on the PATH. */
export async function openBrowser(): Promise<Browser> {
  const directories = (process.env.PATH ?? '').split(delimiter)
  const executablePath = directories
    .map(directory => join(directory, 'chromium'))
    .find(path => existsSync(path))
  if (executablePath === undefined)
    throw new Error('there is no chromium on the PATH: .ci/prepare installs it')
  const profile = mkdtempSync(join(tmpdir(), 'holdfast-browser-'))
  // Chromium's sandbox does not work for root.
  const args = process.getuid?.() === 0 ? [...quiet, '--no-sandbox'] : quiet
  const context = await chromium.launchPersistentContext(profile, { executablePath, headless: true, args })
  return {
    context,
    close: async () => {
      await context.close()
      rmSync(profile, { recursive: true, force: true })
    },
  }
}
