// Bootstraps the CustomResourceDefinitions of the Gateway API once per zone. Users may replace or delete them.

import type { StoreView } from '../../../../consensus/index.ts';
import type { RecordRule } from '../../../objects/store/proposed-writes.ts';
import type { Controller } from '../../duties/controller.ts';
import { definitionsBootstrapController } from '../../duties/definitions-bootstrap.ts';
import { bootstrapRule } from '../../duties/bootstrap-controller.ts';
import { GATEWAY_DEFINITIONS } from './definitions.generated.ts';

const DUTY = 'gateway-definitions';
const PREFIX = '/skein/gateway/';

export const gatewayRule: RecordRule = bootstrapRule({ duty: DUTY, key: PREFIX });

export const gatewayDefinitions = (records: Pick<StoreView, 'get'>): Controller =>
  definitionsBootstrapController(
    { duty: DUTY, prefix: PREFIX, definitions: GATEWAY_DEFINITIONS },
    records,
  );
