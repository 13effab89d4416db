import type { Route } from '../../contracts/api/routes/registry.ts';

/** The authentication methods of the API. */
export const securitySchemes = {
  bearer: {
    type: 'http',
    scheme: 'bearer',
    description: 'A service token, the token of a CLI login or, on AWS, an ID token of the issuer in `/config.json`.',
  },
  session: {
    type: 'apiKey',
    in: 'cookie',
    name: 'mendgate_session',
    description:
      'The console session in local mode. Requests other than GET also need a matching `Origin` and the header `x-mendgate: console`.',
  },
  webhookBearer: {
    type: 'http',
    scheme: 'bearer',
    description: 'The webhook secret as a bearer token.',
  },
  webhookBasic: {
    type: 'http',
    scheme: 'basic',
    description: 'The webhook user name, with the secret as the password.',
  },
  webhookHeader: {
    type: 'apiKey',
    in: 'header',
    name: 'x-mendgate-secret',
    description: 'The webhook secret in the custom header configured for the webhook.',
  },
  webhookQuery: {
    type: 'apiKey',
    in: 'query',
    name: 'token',
    description: 'The webhook secret, for sources that cannot send headers.',
  },
  ticket: {
    type: 'apiKey',
    in: 'query',
    name: 'ticket',
    description: 'A single-use WebSocket ticket issued to a signed-in user.',
  },
} as const;

/** Returns the alternative security requirements of a route. The list is empty for public routes. */
export function getSecurityRequirements({
  auth,
}: Pick<Route, 'auth'>): Partial<Record<keyof typeof securitySchemes, []>>[] {
  switch (auth) {
    case 'user':
      return [{ bearer: [] }, { session: [] }];
    // SNS and HMAC signatures cannot be described in OpenAPI.
    case 'webhook':
      return [{ webhookBearer: [] }, { webhookBasic: [] }, { webhookHeader: [] }, { webhookQuery: [] }];
    // OpenAPI cannot describe credentials in the request body.
    case 'link':
    case 'none':
      return [];
  }
}
