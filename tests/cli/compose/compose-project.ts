// A fixture for each test of a suite: the Compose project `shop` in a folder, and an API to deploy it to.

import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { PodSpec } from 'kubernetes-types/core/v1.d.ts';
import { runAs, type Person, type Ran } from '../api-server.ts';
import { startComposeApi, type ComposeApi } from './compose-api.ts';

export interface ComposeProject {
  readonly api: () => ComposeApi;
  /** Writes a file of the project. Content that is no string is written as JSON. */
  readonly write: (path: string, content: unknown) => void;
  readonly define: (services: object) => void;
  /** Runs `skein compose LINE`. */
  readonly attempt: (line: string, person?: Person) => Promise<Ran>;
  /** As `attempt`, and expects success. */
  readonly compose: (line: string, person?: Person) => Promise<Ran>;
  readonly view: () => ComposeApi['fixture']['options']['objects']['view'];
  readonly podOf: (name: string, namespace?: string) => PodSpec | undefined;
}

/** Call it inside `describe`. */
export function useComposeProject(): ComposeProject {
  let api: ComposeApi;
  beforeEach(async () => {
    api = await startComposeApi();
    for (const name of ['web:latest', 'web:2', 'db:1', 'db:2'])
      api.registry.set(name, { content: name });
  });
  afterEach(() => api.close());

  function write(path: string, content: unknown): void {
    mkdirSync(dirname(join(api.directory, path)), { recursive: true });
    writeFileSync(
      join(api.directory, path),
      typeof content === 'string' ? content : JSON.stringify(content),
    );
  }
  const define = (services: object): void =>
    write('compose.yaml', { name: 'shop', services, volumes: { data: {} } });
  function attempt(line: string, person: Person = {}): Promise<Ran> {
    const environment = {
      SKEIN_KUBECONFIG: join(api.directory, 'kubeconfig'),
      HOME: api.directory,
    };
    return runAs({ directory: api.directory, environment, ...person }, [
      'compose',
      ...line.split(' '),
    ]);
  }
  async function compose(line: string, person?: Person): Promise<Ran> {
    const ran = await attempt(line, person);
    assert.equal(ran.code, 0, ran.err);
    return ran;
  }
  const view = (): ComposeApi['fixture']['options']['objects']['view'] =>
    api.fixture.options.objects.view;
  const podOf = (name: string, namespace = 'shop'): PodSpec | undefined =>
    view().get('Deployment', namespace, name)?.spec?.template.spec;
  return { api: () => api, write, define, attempt, compose, view, podOf };
}
