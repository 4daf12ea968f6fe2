// Import these from ./later.
export { default as FlavorForm } from "./FlavorForm";
export { default as HostForm } from "./hosts/HostForm";
export { default as Machines } from "./hosts/Machines";
export { default as Outbound } from "./settings/Outbound";
