// Which component acts on each field of CustomResourceDefinitions.

import type { EffectTable } from './effects.ts';

export const DEFINITION_EFFECTS: EffectTable = {
  'apiextensions.v1.CustomResourceDefinition': { kinds: 'spec' },
  'storagemigration.v1.StorageVersionMigration': { 'zone/replication': 'spec' },
  'storagemigration.v1.StorageVersionMigrationSpec': { 'zone/replication': 'resource' },
  'meta.v1.GroupResource': { 'zone/replication': 'group resource' },
  'apiextensions.v1.CustomResourceDefinitionSpec': {
    kinds: 'conversion group names preserveUnknownFields scope versions',
  },
  'apiextensions.v1.CustomResourceDefinitionNames': {
    kinds: 'categories kind listKind plural shortNames singular',
  },
  'apiextensions.v1.CustomResourceDefinitionVersion': {
    kinds:
      'additionalPrinterColumns deprecated deprecationWarning name schema selectableFields served storage ' +
      'subresources',
  },
  'apiextensions.v1.CustomResourceValidation': { kinds: 'openAPIV3Schema' },
  'apiextensions.v1.JSONSchemaProps': {
    kinds:
      '$ref additionalItems additionalProperties allOf anyOf default definitions dependencies enum exclusiveMaximum ' +
      'exclusiveMinimum format id items maxItems maxLength maxProperties maximum minItems minLength minProperties ' +
      'minimum multipleOf not nullable oneOf pattern patternProperties properties required type uniqueItems ' +
      'x-kubernetes-embedded-resource x-kubernetes-int-or-string x-kubernetes-list-map-keys x-kubernetes-list-type ' +
      'x-kubernetes-map-type x-kubernetes-preserve-unknown-fields x-kubernetes-validations',
    clients: '$schema description example externalDocs title',
  },
  'apiextensions.v1.ExternalDocumentation': { clients: 'description url' },
  'apiextensions.v1.ValidationRule': {
    kinds: 'fieldPath message messageExpression optionalOldSelf reason rule',
  },
  'apiextensions.v1.CustomResourceSubresources': { kinds: 'scale status' },
  'apiextensions.v1.CustomResourceSubresourceStatus': {},
  'apiextensions.v1.CustomResourceSubresourceScale': {
    kinds: 'labelSelectorPath specReplicasPath statusReplicasPath',
  },
  'apiextensions.v1.CustomResourceColumnDefinition': {
    kinds: 'jsonPath type',
    clients: 'description format name priority',
  },
  'apiextensions.v1.SelectableField': { kinds: 'jsonPath' },
  'apiextensions.v1.CustomResourceConversion': { kinds: 'strategy', clients: 'webhook' },
  'apiextensions.v1.WebhookConversion': { clients: 'clientConfig conversionReviewVersions' },
  'apiextensions.v1.WebhookClientConfig': { clients: 'caBundle service url' },
  'apiextensions.v1.ServiceReference': { clients: 'name namespace path port' },
};
