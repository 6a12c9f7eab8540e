// Translates a Compose project with this machine's files, and reports the mistakes in it.

import { readLocalContent } from './local-files.ts';
import type { Translate } from './project-images.ts';
import type { ComposeProject } from '../project.ts';
import type { Application, KubeObject } from '../translate/context.ts';
import { translateProject } from '../translate/translate.ts';
import { visible } from '../../output/table.ts';
import { refused } from '../../shell/failure.ts';
import type { Terminal } from '../../shell/terminal.ts';

export const translatorFor =
  (namespace: string, deployed: readonly KubeObject[] = []): Translate =>
  ({ project, images }) =>
    translateProject({ project, images, deployed, namespace, readPath: readLocalContent });

/** Prints the warnings, and throws if a key cannot be honoured. */
export function checked(terminal: Terminal, app: Application): Application {
  for (const warning of app.warnings) terminal.err(`Warning: ${visible(warning)}\n`);
  if (app.errors.length > 0) throw refused(app.errors.map(visible).join('\n'));
  return app;
}

/** The translation before any image is known, which finds the mistakes in the file. Its warnings are not final. */
export function draftOf(
  terminal: Terminal,
  project: ComposeProject,
  namespace: string,
): Application {
  const draft = translatorFor(namespace)({ project, images: new Map() });
  return draft.errors.length > 0 ? checked(terminal, draft) : draft;
}
