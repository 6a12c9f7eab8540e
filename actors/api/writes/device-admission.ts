// Admission checks for new objects of dynamic resource allocation (devices).

import type { KubernetesObject } from '../../kinds/kinds.ts';
import type {
  ResourceClaim,
  ResourceClaimSpec,
  ResourceClaimTemplate,
} from '../../kinds/resource/device-kinds.ts';
import { namesOf, type Exchange } from '../exchange.ts';
import { forbidden } from '../status.ts';

const GROUP = 'resource.k8s.io';
/** Only claims in a namespace with this label may have admin access to devices that other claims use. */
const ADMIN_LABEL = 'resource.kubernetes.io/admin-access';

const asksForAdmin = (spec: ResourceClaimSpec | undefined): boolean =>
  (spec?.devices?.requests ?? []).some(({ exactly }) => exactly?.adminAccess === true);

/** Throws 403. */
export function admitDevices(exchange: Exchange, object: KubernetesObject): void {
  const { gateway, definition, route } = exchange;
  const { kind, group } = definition.names;
  if (group !== GROUP) return;
  const refuse = (why: string): never => {
    throw forbidden(namesOf(exchange), object.metadata?.name ?? '', why);
  };
  const spec =
    kind === 'ResourceClaim'
      ? (object as ResourceClaim).spec
      : kind === 'ResourceClaimTemplate'
        ? (object as ResourceClaimTemplate).spec?.spec
        : undefined;
  if (!asksForAdmin(spec)) return;
  const namespace = gateway.objects.view.get('Namespace', '', route.namespace);
  if (namespace?.metadata.labels?.[ADMIN_LABEL] !== 'true') {
    const label = `\`${ADMIN_LABEL}: true\``;
    refuse(`admin access to devices requires the ${label} label on the containing namespace`);
  }
}
