// A probe runs as every service of the Compose applications, and sees the same under Skein as under Docker.
//
// README.md describes the variables that select applications and store the results.

import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fetchCompose } from '../clients/clients.ts';
import { skipBecause } from '../skip-because.ts';
import { describeDifferences, differencesOf, entryFor } from './compose-probe/comparison.ts';
import { DIFFERENCES } from './compose-probe/differences.ts';
import { selectedProjects, SET_FOLDERS } from './compose-probe/projects.ts';
import { ENGINES, startProbeRunner, type ProjectRun } from './compose-probe/runs.ts';
import { useSite } from './site-fixture.ts';

const GUIDE = 'docs/reference/compose-differences.md';
/** Most of a deployment is waiting. */
const CONCURRENCY = Number(process.env['SKEIN_PROBE_CONCURRENCY'] ?? 3);

function storeRun(name: string, run: ProjectRun): void {
  const folder = process.env['SKEIN_PROBE_RESULTS'];
  if (folder === undefined) return;
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, `${name}.json`), JSON.stringify(run));
}

function problemsOf(run: ProjectRun): readonly string[] {
  if (run.docker.up.code !== 0)
    return ['not compared, because Docker failed:', run.docker.up.output];
  if (run.skein.up.code !== 0) return ['refused or failed:', run.skein.up.output];
  const unlisted = differencesOf(run).filter((one) => entryFor(run, one) === undefined);
  return unlisted.length === 0
    ? []
    : ['deployed, with unlisted differences:', ...describeDifferences(unlisted)];
}

describe('the differences that the probe accepts', () => {
  it('are in the guide', () => {
    const guide = readFileSync(GUIDE, 'utf8');
    const missing = DIFFERENCES.map(({ listed }) => listed).filter(
      (words) => !guide.includes(words),
    );
    assert.deepEqual([...new Set(missing)], []);
  });
});

describe('what a Compose service sees, compared with Docker', function () {
  const projects = selectedProjects();
  before(function () {
    const isThere = projects.length > 0 || SET_FOLDERS.every((folder) => existsSync(folder));
    skipBecause(this, 'cases', isThere ? undefined : `${SET_FOLDERS.join(' or ')} is missing`);
  });
  const site = useSite(this, ENGINES, {
    packages: ['docker.io', 'ca-certificates'],
    moreFiles: async () => [await fetchCompose('2.40.1')],
  });
  const runs = new Map<string, Promise<ProjectRun>>();
  before(async () => {
    const runProject = await startProbeRunner(site(), CONCURRENCY);
    for (const project of projects) {
      const run = runProject(project);
      runs.set(project.name, run);
      // The project's test reports a failure.
      run.then((result) => storeRun(project.name, result)).catch(() => undefined);
    }
  });

  for (const project of projects) {
    it(`is the same, or differs as listed: ${project.name}`, async () => {
      const problems = problemsOf(await runs.get(project.name)!);
      if (problems.length > 0) assert.fail(`${project.name}: ${problems.join('\n')}`);
    });
  }
});
