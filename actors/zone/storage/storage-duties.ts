// Lists all duties of this folder, for the peer to run.

import type { Store } from '../../../consensus/index.ts';
import { controllerDuty } from '../duties/controller-actor.ts';
import type { DutyDefinition } from '../duties/duty.ts';
import type { Objects } from '../../objects/objects.ts';
import { bootstrapController } from '../duties/bootstrap-controller.ts';
import { attachmentController } from './attachments/attachment-controller.ts';
import { storageClassBootstrap } from './class-bootstrap.ts';
import { replicatedClassBootstrap } from './replicated/class-bootstrap.ts';
import { replicatedVolumeController } from './replicated/replicated-volume-controller.ts';
import { ephemeralClaims } from './ephemeral-claims.ts';
import { geoClassDuty } from './geo-class-bootstrap.ts';
import { snapshotDefinitions } from './snapshots/definitions-bootstrap.ts';
import { snapshotController } from './snapshots/snapshot-controller.ts';
import { volumeBinder } from './volume-binder.ts';

export const storageDuties = (
  store: Pick<Store, 'view' | 'watch'>,
  objects: Objects,
): readonly DutyDefinition[] => [
  ...[
    bootstrapController(storageClassBootstrap, store.view),
    bootstrapController(replicatedClassBootstrap, store.view),
    volumeBinder(store),
    ephemeralClaims,
    replicatedVolumeController(store),
    attachmentController,
    snapshotDefinitions(store.view),
    snapshotController,
  ].map((controller) => controllerDuty(controller, objects)),
  geoClassDuty(store.view, objects),
];
