"""Which resources a plan can leave out, because an earlier plan has decided about them and no change reaches them."""
