import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';

/** A tenant's ID. It is part of store keys, secret names and IAM role names. */
export const TenantId = z
  .string()
  .regex(/^[a-z0-9][a-z0-9-]{0,62}$/, 'must be 1 to 63 lowercase letters, digits or hyphens');

/** The tenant that a local server creates on its first start. */
export const defaultTenant = 'default';
/** The ID of the owner that a local server creates on its first start. */
export const ownerUserId = 'owner';

/** An organization other than the one that runs Mendgate, and the clusters that were assigned to it. */
export const Tenant = z.strictObject({
  id: TenantId,
  clusters: z.array(z.string().min(1).max(200)).max(100).default([]),
  /** While it is true, the tenant's users, tokens, links and webhooks are rejected. An update without it keeps it. */
  suspended: z.boolean().optional(),
});
export type Tenant = z.infer<typeof Tenant>;
nameSchema({ Tenant }, 'An organization and its clusters.');

/**
 * All tenants, stored once a second one exists. The `primary` tenant runs Mendgate: it creates the others, and owns
 * every cluster that it has not assigned.
 */
export const Tenants = z.strictObject({ primary: z.string(), items: z.array(Tenant) });
export type Tenants = z.infer<typeof Tenants>;
