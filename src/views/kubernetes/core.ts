/** The label that names the Service of an EndpointSlice. */
export const serviceNameLabel = 'kubernetes.io/service-name';
