"""The generator of docs/reference. scripts/make-reference runs it."""
