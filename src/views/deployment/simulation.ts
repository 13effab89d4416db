/** Marks the basis of a plan for a simulated cluster. */
export const simulationNote = 'demo cluster';
