// Runs admission webhooks and policies before each write of this peer's controllers and node.

import { createAdmissionChain, type Admission } from '../admission/admission.ts';
import { createAdmittedObjects } from '../admission/admitted-objects.ts';
import { createUrlClient } from '../admission/webhooks/url-client.ts';
import type { WebhookCall } from '../admission/webhooks/webhook-call.ts';
import { createWebhookClient } from '../admission/webhooks/webhook-client.ts';
import { answerAccess } from '../api/authorization/access-checks.ts';
import type { Authorization } from '../api/authorization/authorizer.ts';
import { changeRules } from '../api/patch/change-rules.ts';
import type { Store } from '../../consensus/index.ts';
import type { Behalf } from '../objects/store/write-origin.ts';
import { createConversion } from '../objects/conversion/conversion.ts';
import type { Convert, ConverterListener } from '../objects/conversion/conversion.ts';
import type { Objects } from '../objects/objects.ts';
import type { CertificateObserver } from '../objects/routing/services/certificate-validity.ts';
import type { CallService } from '../objects/routing/services/service-client.ts';
import { MIRRORING_DUTY } from '../zone/federation/mirroring/mirror-writer.ts';
import type { PeerPorts } from './peer-ports.ts';
import { hasMigrated } from '../objects/upgrade/migration.ts';
import { machineAccessMigration } from '../admission/machine-access/access-migration.ts';

interface AdmittedWritesDependencies {
  /** Writes without admission. */
  readonly plain: Objects;
  readonly store: Store;
  readonly authorization: Authorization;
  readonly ask: CallService;
  /** The name of this peer's Node. */
  readonly node: string;
  readonly onCall: (call: WebhookCall) => void;
  readonly onConversion: ConverterListener;
  readonly sawCertificate: CertificateObserver;
}

/**
 * The API server runs admission itself, and mirrored objects were admitted in their home zone. The leader's writes are
 * exempt.
 */
const isSeen = (behalf: Behalf): boolean =>
  behalf.type !== 'duty' || behalf.duty === MIRRORING_DUTY;

export function admitWrites(
  { plain, store, authorization, ask, node, ...hearing }: AdmittedWritesDependencies,
  { clock, random, log, api }: PeerPorts,
): { readonly objects: Objects; readonly admission: Admission; readonly convert: Convert } {
  const { onCall, onConversion, sawCertificate } = hearing;
  const askWebhook = createWebhookClient(ask, api.askUrl ?? createUrlClient(clock, sawCertificate));
  const convert = createConversion(askWebhook, random, onConversion);
  const admission = createAdmissionChain({
    view: plain.view,
    checkAccess: answerAccess(authorization.authorize),
    changes: changeRules,
    hasDefaultLevel: () => hasMigrated(store.view, machineAccessMigration),
    askWebhook,
    convert,
    clock,
    random,
    log: log.child({ part: 'admission' }),
    onCall,
  });
  const deps = { objects: plain, store, admission, isSeen, node, clock, random };
  return { objects: createAdmittedObjects(deps), admission, convert };
}
