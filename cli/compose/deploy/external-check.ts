// Checks before a deployment that the external volumes, secrets and configs of its changed services exist.

import type { Volume } from 'kubernetes-types/core/v1.d.ts';
import { isForbidden, refused } from '../../shell/failure.ts';
import type { Application } from '../translate/context.ts';
import { templateOf } from '../translate/pod-template.ts';
import { idOf, manifestsOf } from '../translate/translate.ts';
import { isChanged, type Plan } from './plan.ts';
import type { ProjectObjects } from './project-objects.ts';

interface Reference {
  readonly kind: string;
  readonly name: string;
  /** In Compose's terms. */
  readonly term: string;
  readonly remedy: string;
}

function referenceOf({
  persistentVolumeClaim: claim,
  secret,
  configMap,
}: Volume): readonly Reference[] {
  if (claim !== undefined) {
    const remedy = 'remove `external: true` to start with an empty volume';
    return [{ kind: 'PersistentVolumeClaim', name: claim.claimName, term: 'volume', remedy }];
  }
  const remedy = 'replace `external: true` with `file: PATH`';
  if (secret !== undefined)
    return [{ kind: 'Secret', name: secret.secretName!, term: 'secret', remedy }];
  return configMap === undefined
    ? []
    : [{ kind: 'ConfigMap', name: configMap.name!, term: 'config', remedy }];
}

/** Otherwise a service would be stopped for a successor that cannot start. */
export async function checkExternals(
  objects: ProjectObjects,
  app: Application,
  plan: Plan,
): Promise<void> {
  const known = new Set([...manifestsOf(app).map(idOf), ...plan.live.keys()]);
  const problems: string[] = [];
  for (const { key, workload } of app.services.filter((one) => isChanged(plan, one.workload))) {
    const references = (templateOf(workload).spec!.volumes ?? []).flatMap(referenceOf);
    for (const { kind, name, term, remedy } of references) {
      if (known.has(`${kind}/${name}`)) continue;
      known.add(`${kind}/${name}`);
      const found = await objects.get(kind, name).catch((error: unknown) => {
        if (!isForbidden(error)) throw error;
        return 'unknown';
      });
      if (found === undefined)
        problems.push(
          `${key} needs the external ${term} ${name}, but the namespace ${app.namespace} has no such ${kind}. Create it, or ${remedy}.`,
        );
    }
  }
  if (problems.length > 0) throw refused(`${problems.join('\n')}\nNothing was changed.`);
}
