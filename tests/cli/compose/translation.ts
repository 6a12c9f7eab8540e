// Translates the text of a Compose file, for tests.

import { relative } from 'node:path';
import { readProject } from '../../../cli/compose/read/read-project.ts';
import type {
  Application,
  LocalContent,
  TranslationInput,
} from '../../../cli/compose/translate/context.ts';
import { translateProject } from '../../../cli/compose/translate/translate.ts';

export const file = (path: string, text: string): LocalContent => ({
  type: 'file',
  files: [{ path, bytes: Buffer.from(text), isExecutable: false }],
});

export function translate(
  text: string,
  contents: Readonly<Record<string, LocalContent>> = {},
  {
    directory = '/srv/shop',
    variables = {},
    ...more
  }: Partial<TranslationInput> & {
    readonly directory?: string;
    readonly variables?: Record<string, string>;
  } = {},
): Application {
  const request = {
    directory,
    files: [],
    envFiles: [],
    profiles: [],
    services: [],
    environment: variables,
    isForCluster: true,
  };
  const project = readProject(request, (path) =>
    path === `${directory}/compose.yaml` ? Buffer.from(text) : undefined,
  );
  const readPath = (path: string): LocalContent =>
    contents[relative(directory, path)] ?? { type: 'missing' };
  return translateProject({ project, namespace: 'shop', images: new Map(), readPath, ...more });
}
