"""The parts of the row `sweep`: its shops, its requests, and how they are timed."""
