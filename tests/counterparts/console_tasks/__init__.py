"""What merchants do in the console, by section."""
