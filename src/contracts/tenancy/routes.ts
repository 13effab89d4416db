import type { Route } from '../api/routes/registry.ts';

/** Whether a user who is limited to projects can call a route. */
export const isOpenToProjectMembers = (route: Route): boolean => route.projectMembers === true;
