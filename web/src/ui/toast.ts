import { signal } from "@preact/signals";
import { problemOf, type Problem } from "../api/client";

export const currentToast = signal<string | Problem | undefined>(undefined);
export const dismissToast = () => (currentToast.value = undefined);

/** toast confirms an action for a few seconds. */
export function toast(message: string) {
  currentToast.value = message;
  setTimeout(() => currentToast.value === message && dismissToast(), 5000);
}

/** toastError shows an error until the user dismisses it. */
export function toastError(error: unknown) {
  currentToast.value = problemOf(error);
}
