// What happens in a simulated cluster is kept apart from what happens to real resources. Stored records and the API
// say so with the word `demo`. This file translates, so that the core needs to know only whether a target is simulated.

/** The ID that is reserved for a simulated cluster. Its incidents are simulated, whichever adapter serves it. */
export const simulatedClusterId = 'demo';

/** Returns the dataset that holds the history of simulated or of real targets. */
export const toDataset = (isSimulated: boolean | undefined) => (isSimulated ? 'demo' : 'live');

/** The field that marks a proposal, a site and the `target` of a policy condition. */
export const simulationFlag = 'demo';

/** Whether a proposal is for a simulated cluster, or a site has one. */
export const hasSimulationFlag = (record: { [simulationFlag]: boolean }): boolean => record[simulationFlag];

/** Returns the field that {@link hasSimulationFlag} reads. */
export const toSimulationFlag = (isSimulated = false) => ({ [simulationFlag]: isSimulated });
