/** DEVELOPMENT is true in builds that include the style guide. */
declare const DEVELOPMENT: boolean;
