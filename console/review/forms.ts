import { lazy } from 'react';

// These load on demand, because most page views edit nothing. Render them inside `Suspense`.
export const TriageForm = lazy(() => import('./triage-form.tsx').then((module) => ({ default: module.TriageForm })));
export const PlanForm = lazy(() => import('./plan-form.tsx').then((module) => ({ default: module.PlanForm })));
