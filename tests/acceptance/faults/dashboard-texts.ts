// A program for the laptop: signs in to the dashboard, and prints the text of each given page as a JSON array.
//
//   node dashboard-texts.js TOKEN URL...

import { chromium } from 'playwright-core';
import { openPage, signIn } from '../../cli/dashboard/browser.ts';

const [token = '', ...urls] = process.argv.slice(2);
const browser = await chromium.launch({
  executablePath: '/usr/bin/chromium',
  args: ['--no-sandbox', '--disable-gpu'],
});
const { page } = await openPage(browser, Date.now());
const texts: string[] = [];
await signIn(page, new URL(urls[0]!).origin, token);
await page.locator('.finding').first().waitFor();
for (const url of urls) {
  await page.goto(url);
  // The text of a page without a finding fails only its own test, which prints it.
  await page
    .locator('.finding')
    .first()
    .waitFor()
    .catch(() => undefined);
  texts.push((await page.locator('main').textContent()) ?? '');
}
await browser.close();
console.log(JSON.stringify(texts));
