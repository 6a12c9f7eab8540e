// The `kubectl explain` descriptions of the metadata that all objects have. Clients match on some of the words.

/** The description of each field of an object's metadata. */
export const METADATA_DESCRIPTIONS: Readonly<Record<string, string>> = {
  annotations: 'Arbitrary metadata for people and tools. Selectors do not use annotations.',
  creationTimestamp: 'CreationTimestamp is a timestamp. The server sets it on creation.',
  deletionGracePeriodSeconds:
    'Seconds that the object has to terminate gracefully. Set by the server.',
  deletionTimestamp:
    'The time by which the object is to be deleted. The server sets it on deletion.',
  finalizers:
    'Must be empty before the object is deleted. Each responsible controller removes its entry.',
  generateName: 'A prefix from which the server generates a unique name, if no name is given.',
  generation: 'Incremented on each change of the desired state. Set by the server.',
  labels: 'Keys and values by which selectors find the object.',
  managedFields: 'Which manager set which field. The server maintains it for server-side apply.',
  name: 'Unique among all objects of the kind in a namespace. It never changes.',
  namespace: 'The namespace of the object. It never changes, and cluster-scoped kinds have none.',
  ownerReferences: 'The owners of this object. It is garbage collected when all of them are gone.',
  resourceVersion: 'Changes with each write. An update with an older value is refused.',
  selfLink: 'Always empty.',
  uid: 'Distinguishes the object from earlier objects with the same name. Set by the server.',
};

/** The fields that each object has. */
export const IDENTITY_DESCRIPTIONS = {
  apiVersion: 'APIVersion defines the API group and version of this representation of the object.',
  kind: 'What kind of object this is.',
  metadata: "Standard object's metadata, such as its name and labels.",
} as const;
