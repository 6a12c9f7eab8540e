// The annotation of the built-in FlowSchemas and priority levels: with 'true', their specs are kept at Skein's
// defaults.

export const AUTO_UPDATE_SPEC = 'apf.kubernetes.io/autoupdate-spec';
