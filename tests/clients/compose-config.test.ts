// A differential test: Skein reads Compose projects as `docker compose config` does, which needs no engine.

import assert from 'node:assert/strict';
import { spawnSync, type SpawnSyncReturns } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { readProject, type ProjectRequest } from '../../cli/compose/read/read-project.ts';
import { CommandFailure } from '../../cli/shell/failure.ts';
import { isObject } from '../../runtime/index.ts';
import { casesFolder } from '../consensus/raft/datadriven.ts';
import { skipBecause } from '../skip-because.ts';
import { composeOrSkip } from './clients.ts';
import { ACCEPTED_CASES, REFUSED_CASES, type ComposeCase } from './compose-cases.ts';

const readFile = (path: string): Uint8Array | undefined =>
  statSync(path, { throwIfNoEntry: false })?.isFile() ? readFileSync(path) : undefined;

const flags = (flag: string, values: readonly (string | undefined)[]): string[] =>
  values.flatMap((value) => (value === undefined ? [] : [flag, value]));

/** The reference prints only the extensions at the top level. */
function withoutExtensions(value: unknown, path: readonly string[] = []): unknown {
  if (!isObject(value) || path[0]?.startsWith('x-')) return value;
  return Object.fromEntries(
    Object.entries(value)
      .filter(([key]) => path.length < 2 || !key.startsWith('x-'))
      .map(([key, field]) => [key, withoutExtensions(field, [...path, key])]),
  );
}

describe('Compose files, beside docker compose config', () => {
  let program: string;
  let scratch: string;

  before(async function () {
    this.timeout(300_000);
    scratch = realpathSync(mkdtempSync(join(tmpdir(), 'skein-compose-')));
    program = await composeOrSkip(this);
  });
  after(() => rmSync(scratch, { recursive: true, force: true }));

  const requestIn = (folder: string, given: Partial<ProjectRequest> = {}): ProjectRequest => ({
    files: [],
    envFiles: [],
    profiles: [],
    services: [],
    ...given,
    directory: resolve(folder, given.directory ?? '.'),
    environment: {
      HOME: scratch,
      // No engine of the machine can be reached.
      DOCKER_HOST: `unix://${scratch}/none.sock`,
      SET: 'set',
      EMPTY: '',
      ...given.environment,
    },
  });

  function writeCase({ texts, ...given }: ComposeCase): ProjectRequest {
    const folder = join(mkdtempSync(join(scratch, 'case-')), 'shop');
    for (const [name, text] of Object.entries(texts)) {
      mkdirSync(dirname(join(folder, name)), { recursive: true });
      writeFileSync(join(folder, name), text);
    }
    return requestIn(folder, given);
  }

  function runReference(request: ProjectRequest): SpawnSyncReturns<string> {
    const options = [
      ...flags('-f', request.files),
      ...flags('--env-file', request.envFiles),
      ...flags('--profile', request.profiles),
      ...flags('-p', [request.projectName]),
      ...flags('--project-directory', [request.projectDirectory]),
    ];
    return spawnSync(program, [...options, 'config', '--format', 'json', ...request.services], {
      cwd: request.directory,
      env: request.environment,
      encoding: 'utf8',
    });
  }

  function assertSameModel(request: ProjectRequest): void {
    const { status, stdout, stderr } = runReference(request);
    assert.equal(status, 0, stderr);
    assert.deepEqual(
      withoutExtensions(readProject(request, readFile).model),
      JSON.parse(stdout.replaceAll('$$', '$')),
    );
  }

  for (const [name, project] of Object.entries(ACCEPTED_CASES)) {
    it(`gives the same model for ${name}`, () => assertSameModel(writeCase(project)));
  }

  for (const [name, project] of Object.entries(REFUSED_CASES)) {
    it(`also refuses ${name}`, () => {
      const request = writeCase(project);
      assert.equal(runReference(request).status, 1);
      const isInRequest = project.projectName !== undefined || project.envFiles !== undefined;
      assert.throws(
        () => readProject(request, readFile),
        (error) =>
          error instanceof CommandFailure && (isInRequest || /^\S+:\d+: /.test(error.message)),
      );
    });
  }

  it('gives the same model for public projects', function () {
    const folder = join(casesFolder(), 'compose');
    skipBecause(this, 'cases', existsSync(folder) ? undefined : `${folder} is missing`);
    const projects = readdirSync(folder, { withFileTypes: true }).filter((one) =>
      one.isDirectory(),
    );
    assert.ok(projects.length > 0);
    for (const { name } of projects) assertSameModel(requestIn(realpathSync(join(folder, name))));
  });
});
