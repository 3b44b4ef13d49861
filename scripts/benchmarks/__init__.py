"""The measurements of scripts/bench. Every module that uses @measures is a subject."""
