// Translates a Compose project with this machine's files, and reports the mistakes in it.

import { readNameKey } from './name-key.ts';
import { readLocalContent } from './local-files.ts';
import type { Translate } from './project-images.ts';
import type { ComposeProject } from '../project.ts';
import type { Application, KubeObject, TranslationInput } from '../translate/context.ts';
import { translateProject } from '../translate/translate.ts';
import { visible } from '../../output/table.ts';
import { ZONE_SETTINGS } from '../../client/api/collection.ts';
import { isIsolated, podRangesIn } from '../translate/networks.ts';
import type { ProjectContext } from './project-objects.ts';
import { refused, unlessUnavailable } from '../../shell/failure.ts';
import type { Terminal } from '../../shell/terminal.ts';
import { readRecordedServices } from './service-inputs.ts';
import { checkFirstIsolation } from './isolation-check.ts';
import { warningLine, codedWarningLine } from '../../shell/warnings.ts';

export const translatorFor =
  (
    namespace: string,
    deployed: readonly KubeObject[] = [],
    more: Pick<TranslationInput, 'recorded' | 'recreated' | 'podRanges' | 'nameKey'> = {},
  ): Translate =>
  ({ project, images }) =>
    translateProject({ ...more, project, images, deployed, namespace, readPath: readLocalContent });

/** The translation for what the cluster has now. */
export async function clusterTranslator(
  { objects, terminal }: ProjectContext,
  { model }: ComposeProject,
  recreated?: readonly string[],
  getNameKey: typeof readNameKey = readNameKey,
): Promise<Translate> {
  const [deployed, recorded, nameKey, network] = await Promise.all([
    objects.owned(),
    readRecordedServices(objects),
    getNameKey({ objects, terminal }),
    isIsolated(model) ? unlessUnavailable(objects.api.networks.get(ZONE_SETTINGS)) : undefined,
  ]);
  await checkFirstIsolation(objects, model, deployed);
  // In a zone of 0.5.0, the role `edit` may not read the ranges.
  const podRanges = network?.spec.pods ?? podRangesIn(deployed);
  if (isIsolated(model) && podRanges === undefined)
    terminal.err(
      warningLine(
        'one-way-isolation',
        "no other project can connect to this one, but it can connect to pods that are not isolated: you may not read the cluster's address ranges.",
      ),
    );
  return translatorFor(objects.namespace, deployed, { recorded, recreated, podRanges, nameKey });
}

/** Prints the warnings, and throws if a key cannot be honoured. */
export function checked(terminal: Terminal, app: Application): Application {
  for (const warning of app.warnings) terminal.err(codedWarningLine(visible(warning)));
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
