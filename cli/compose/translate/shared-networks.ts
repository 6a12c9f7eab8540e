// The networks through which a Compose service reaches other projects. Pure.

import type { ComposeModel } from '../project.ts';
import type { ServiceContext } from './context.ts';
import { objectName } from './names.ts';

/**
 * The name under which projects share the network: it is `external`, or has a `name`. A network with a generated name
 * is private, because any other project could guess that name.
 */
export function sharedNameOf(model: ComposeModel, key: string): string | undefined {
  const { name = key, external } = model.networks?.[key] ?? {};
  const isGenerated = model.networks?.[key] === undefined || name === `${model.name}_${key}`;
  return external === true || !isGenerated ? objectName(name) : undefined;
}

export const sharedNetworksOf = ({ service, project }: ServiceContext): readonly string[] =>
  Object.keys(service.networks ?? {}).flatMap((key) => sharedNameOf(project.model, key) ?? []);
