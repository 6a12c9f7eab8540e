// A real browser for the dashboard's pages (Debian's Chromium), and the checks that every page must pass.

import assert from 'node:assert/strict';
import { AxeBuilder } from '@axe-core/playwright';
import type { Context } from 'mocha';
import { chromium, type Browser, type BrowserContextOptions, type Page } from 'playwright-core';
import { missingPackages } from '../../debian-packages.ts';
import { HANG_MS } from '../../timeouts.ts';
import { skipBecause } from '../../skip-because.ts';

const PROGRAM = '/usr/bin/chromium';

/** The size of a common phone. */
export const PHONE = { width: 390, height: 844 } as const;

const DESKTOP = { width: 1200, height: 720 } as const;

export interface OpenedPage {
  readonly page: Page;
  /** The page's console errors, including everything that its content security policy blocked. */
  readonly troubles: readonly string[];
}

/** Skips what `context` belongs to where there is no Chromium. */
export async function startBrowser(context: Context): Promise<Browser> {
  const why = missingPackages([{ name: 'chromium', holds: PROGRAM }]);
  skipBecause(context, 'browser', why);
  // Chromium renders on the CPU either way, and uses much less of it with these flags.
  const light = ['--disable-gpu', '--disable-software-rasterizer'];
  const quiet = ['--disable-background-networking', '--disable-component-update'];
  const args = [...light, ...quiet, ...(process.getuid?.() === 0 ? ['--no-sandbox'] : [])];
  return chromium.launch({ executablePath: PROGRAM, args, timeout: HANG_MS });
}

/** A fresh page, as for a first-time visitor. `nowMs` stops its clock at that time. */
export async function openPage(
  browser: Browser,
  nowMs: number | undefined,
  options: BrowserContextOptions = {},
): Promise<OpenedPage> {
  const context = await browser.newContext({ ignoreHTTPSErrors: true, ...options });
  context.setDefaultTimeout(HANG_MS);
  const page = await context.newPage();
  const troubles: string[] = [];
  page.on('console', (message) => {
    // An error response from the API is a normal response.
    const isAnswer = message.text().startsWith('Failed to load resource');
    if (message.type() === 'error' && !isAnswer) troubles.push(message.text());
  });
  page.on('pageerror', (error) => troubles.push(error.message));
  if (nowMs !== undefined) await page.clock.setFixedTime(nowMs);
  return { page, troubles };
}

/** Opens a peer's dashboard at the location `place`, and signs in with the token. */
export async function signIn(page: Page, server: string, token: string, place = ''): Promise<void> {
  await page.goto(`${server}/ui/${place}`);
  await page.getByRole('textbox', { name: 'Token' }).fill(token);
  await page.getByRole('button', { name: 'Show me the cluster' }).click();
}

/** Fails on accessibility violations, and names them. */
export async function assertAccessible(page: Page): Promise<void> {
  const { violations } = await new AxeBuilder({ page }).analyze();
  const found = violations.map(
    ({ id, nodes }) => `${id}: ${nodes.map(({ html }) => html).join(' ')}`,
  );
  assert.deepEqual(found, []);
}

/** Fails where something is wider than the window, or a word of the frame is broken. */
export async function assertFits(page: Page): Promise<void> {
  const [wide, window] = await page.evaluate<readonly [number, number]>(
    '[document.documentElement.scrollWidth, document.documentElement.clientWidth]',
  );
  assert.ok(wide <= window, `the page is ${wide} wide in a window of ${window}`);
  const broken = await page.evaluate<readonly string[]>(`
    [...document.querySelectorAll('header a, header button')].filter(({ lastChild }) => {
      const range = new Range();
      range.selectNode(lastChild);
      return new Set([...range.getClientRects()].map(({ top }) => top)).size > 1;
    }).map(({ textContent }) => textContent)`);
  assert.deepEqual(broken, []);
}

/**
 * Checks the page in the light theme on a desktop, and in the dark theme on a phone. If SKEIN_SCREENSHOTS names a
 * directory, it checks the other two combinations too, and saves a picture of each there.
 */
export async function assertLooksRight(page: Page, name: string): Promise<void> {
  const directory = process.env['SKEIN_SCREENSHOTS'];
  const looks = [
    ...(directory === undefined
      ? []
      : ([
          ['light', PHONE],
          ['dark', DESKTOP],
        ] as const)),
    ['dark', PHONE],
    ['light', DESKTOP],
  ] as const;
  for (const [colorScheme, size] of looks) {
    await page.setViewportSize(size);
    await page.emulateMedia({ colorScheme });
    // Colours in transition would fail the check of contrast.
    await page.evaluate('Promise.allSettled(document.getAnimations().map((one) => one.finished))');
    if (directory !== undefined) {
      const path = `${directory}/${name}-${colorScheme}-${size.width}.png`;
      await page.screenshot({ path, fullPage: true });
    }
    await assertFits(page);
    await assertAccessible(page);
  }
}

/** Makes the page poll at once, as it does when the user returns to its tab. */
export const pollNow = (page: Page): Promise<unknown> =>
  page.evaluate('document.dispatchEvent(new Event("visibilitychange"))');
