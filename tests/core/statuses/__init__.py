"""Statuses and pictures as differences."""
