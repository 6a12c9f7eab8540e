// Gives the tests of a suite a site with this checkout's release on its machines.

import { currentArchive } from '../e2e/released-build.ts';
import { needsLinux, needsRoot } from '../skip-because.ts';
import { startSite, type Site, type SiteOptions } from './site.ts';

/** The first suite also builds the Debian image and the release. */
const SUITE_TIMEOUT_MS = 30 * 60_000;
const JOURNAL_LINES_LIMIT = 25;

interface FixtureOptions extends SiteOptions {
  /** Further files for /root of each machine. */
  readonly moreFiles?: () => Promise<readonly string[]>;
}

/** Call it inside `describe`. After a failed test, it prints the end of each peer's log. */
export function useSite(
  suite: Mocha.Suite,
  names: readonly string[],
  { moreFiles = () => Promise.resolve([]), ...options }: FixtureOptions = {},
): () => Site {
  let site: Site | undefined;
  suite.timeout(SUITE_TIMEOUT_MS);
  before(async function () {
    needsLinux(this);
    needsRoot(this);
    site = await startSite(names, [await currentArchive(), ...(await moreFiles())], options);
  });
  afterEach(async function () {
    if (this.currentTest?.state !== 'failed') return;
    for (const name of names) {
      const lines = (await site!.machine(name).readPeerLog()).split('\n');
      const last = lines.filter((line) => !line.includes('duty taken')).slice(-JOURNAL_LINES_LIMIT);
      process.stdout.write(`--- ${name}\n${last.join('\n')}`);
    }
  });
  after(() => site?.close());
  return () => site!;
}
