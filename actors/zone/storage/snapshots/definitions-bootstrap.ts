// Bootstraps the CustomResourceDefinitions of volume snapshots once per zone. Users may replace or delete them.

import type { StoreView } from '../../../../consensus/index.ts';
import type { RecordRule } from '../../../objects/store/proposed-writes.ts';
import type { Controller } from '../../duties/controller.ts';
import { definitionsBootstrapController } from '../../duties/definitions-bootstrap.ts';
import { bootstrapRule } from '../../duties/bootstrap-controller.ts';
import { SNAPSHOT_DEFINITIONS } from './definitions.generated.ts';

const DUTY = 'snapshot-definitions';
const PREFIX = '/skein/snapshots/';

export const snapshotRule: RecordRule = bootstrapRule({ duty: DUTY, key: PREFIX });

export const snapshotDefinitions = (records: Pick<StoreView, 'get'>): Controller =>
  definitionsBootstrapController(
    { duty: DUTY, prefix: PREFIX, definitions: SNAPSHOT_DEFINITIONS },
    records,
  );
