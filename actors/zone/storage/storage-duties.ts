// Lists all duties of this folder, for the peer to run.

import type { Store } from '../../../consensus/index.ts';
import { controllerDuty } from '../duties/controller-actor.ts';
import type { DutyDefinition } from '../duties/duty.ts';
import type { Objects } from '../../objects/objects.ts';
import { founder } from '../duties/bootstrap-controller.ts';
import { attachmentController } from './attachments/attachment-controller.ts';
import { storageClassFounding } from './class-bootstrap.ts';
import { replicatedClassFounding } from './replicated/class-bootstrap.ts';
import { copiesController } from './replicated/replicated-volume-controller.ts';
import { ephemeralClaims } from './ephemeral-claims.ts';
import { snapshotDefinitions } from './snapshots/definitions-bootstrap.ts';
import { snapshotController } from './snapshots/snapshot-controller.ts';
import { volumeBinder } from './volume-binder.ts';

export const storageDuties = (
  store: Pick<Store, 'view' | 'watch'>,
  objects: Objects,
): readonly DutyDefinition[] =>
  [
    founder(storageClassFounding, store.view),
    founder(replicatedClassFounding, store.view),
    volumeBinder(store),
    ephemeralClaims,
    copiesController(store),
    attachmentController,
    snapshotDefinitions(store.view),
    snapshotController,
  ].map((controller) => controllerDuty(controller, objects));
